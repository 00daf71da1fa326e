// SPDX-License-Identifier: Apache-2.0
#include "connectors/intent_log.hpp"

#include <sstream>

#include "core/timestamp.hpp"

namespace flexi::connectors {

using core::Result;

namespace {

core::CallContext disk_context() { return core::CallContext::with_timeout(std::chrono::seconds(30)); }

std::deque<std::string> last_lines(const std::string& text, std::size_t most) {
  std::deque<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) {
    lines.push_back(line);
    if (lines.size() > most) lines.pop_front();
  }
  return lines;
}

std::string join_lines(const std::deque<std::string>& lines) {
  std::string text;
  for (auto& line : lines) text.append(line).append("\n");
  return text;
}

}  // namespace

IntentLog::IntentLog(core::Positions& positions, const std::string& key)
    : positions_(positions), open_key_(key + " directly"), in_doubt_key_(key + " in doubt") {}

core::awaitable<Result<void>> IntentLog::load() {
  FLEXI_CO_TRY(const auto earlier, co_await positions_.load(in_doubt_key_, disk_context()));
  FLEXI_CO_TRY(const auto left_open, co_await positions_.load(open_key_, disk_context()));
  const auto batches = last_lines(earlier + left_open, kBatchesKept);
  for (auto& batch : batches) {
    std::istringstream words(batch);
    std::int64_t micros = 0;
    words >> micros;
    for (std::string id; words >> id;) in_doubt_.emplace(id, core::from_unix_micros(micros));
  }
  if (left_open.empty()) co_return core::ok();
  // Kept beyond this run: a source may give them again behind any number of others, as those of another partition.
  FLEXI_CO_TRY(co_await positions_.save(in_doubt_key_, join_lines(batches), disk_context()));
  co_return co_await positions_.save(open_key_, "", disk_context());
}

std::optional<core::Timestamp> IntentLog::in_doubt_since(const core::MessageId& id) const {
  if (in_doubt_.empty()) return std::nullopt;
  const auto found = in_doubt_.find(id.str());
  return found == in_doubt_.end() ? std::nullopt : std::optional(found->second);
}

core::awaitable<Result<void>> IntentLog::open(std::vector<core::MessageId> ids, core::Timestamp at) {
  auto& line = open_.emplace_back(std::to_string(core::to_unix_micros(at)));
  for (auto& id : ids) line.append(" ").append(id.str());
  changed_ = true;
  auto written = co_await flush();
  if (!written) open_.pop_back();
  co_return written;
}

void IntentLog::close_oldest() {
  open_.pop_front();
  changed_ = true;
}

core::awaitable<Result<void>> IntentLog::flush() {
  if (!changed_) co_return core::ok();
  auto written = co_await positions_.save(open_key_, join_lines(open_), disk_context());
  changed_ = !written;
  co_return written;
}

}  // namespace flexi::connectors
