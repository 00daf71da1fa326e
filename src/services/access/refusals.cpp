// SPDX-License-Identifier: Apache-2.0
#include "services/access/refusals.hpp"

#include "core/timestamp.hpp"

namespace flexi::services::access {

namespace {
constexpr std::size_t kMaxReasonBytes = 400;
}

Refusals::Refusals(runtime::LogSink& log, runtime::Metrics& metrics) : log_(log), metrics_(metrics) {
  entry_of(kOther);
}

Refusals::Entry& Refusals::entry_of(std::string_view action) {
  if (const auto found = entries_.find(action); found != entries_.end()) return found->second;
  const std::string name(action);
  const auto count =
      metrics_.counter("flexi_access_refused_total",
                       "Calls that the access policy refused, and webhooks that a hook refused", {{"action", name}});
  return entries_.emplace(name, Entry{.count = count}).first->second;
}

bool Refusals::take_turn(Clock::time_point& next_log) {
  const auto now = Clock::now();
  if (now < next_log) return false;
  next_log = now + kLogInterval;
  return true;
}

void Refusals::add(std::string_view action, const core::Error& error) {
  std::lock_guard lock(mutex_);
  auto& entry = entry_of(action);
  entry.count.add();
  entry.reason = (error.message + (error.detail.empty() ? "" : " (" + error.detail + ")")).substr(0, kMaxReasonBytes);
  entry.at = std::chrono::system_clock::now();
  if (take_turn(entry.next_log))
    log_.warning("request refused", {{"action", action},
                                     {"because", entry.reason},
                                     {"refused", static_cast<std::int64_t>(entry.count.value())}});
}

void Refusals::warn_of_example_login(std::string_view client) {
  std::lock_guard lock(mutex_);
  if (take_turn(next_example_log_))
    log_.warning("the example password, which is public, was used from another machine or through a proxy",
                 {{"from", client}, {"remedy", "flexiconnect users reset-password admin@example.com"}});
}

void Refusals::write_fields(runtime::JsonWriter& json, std::string_view action) const {
  std::lock_guard lock(mutex_);
  const auto found = entries_.find(action);
  const auto count = found == entries_.end() ? 0 : static_cast<std::int64_t>(found->second.count.value());
  json.field("refused", count);
  if (count == 0) return;
  const auto& entry = found->second;
  json.field("refusing", std::chrono::system_clock::now() - entry.at < kRecent);
  json.field("last_refusal", entry.reason).field("last_refusal_at", core::to_rfc3339(entry.at));
}

}  // namespace flexi::services::access
