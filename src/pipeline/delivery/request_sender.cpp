// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/request_sender.hpp"

#include <algorithm>
#include <unordered_set>

#include "core/pause_reason.hpp"
#include "pipeline/admin/receipts.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/steps/shape.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

// Records that are failing, or queued behind a failing one of their key, hold up other keys once they fill the window.
constexpr std::size_t kMaxPendingRecords = 4096, kMaxPendingBytes = 32 << 20;
constexpr std::size_t kMaxLinesBytes = 1 << 20;
constexpr std::chrono::hours kLongestRetryAfter{24};
/// After this many rejections in a row, it is the destination that is failing.
constexpr std::int64_t kFailingRejections = 5;
constexpr std::int64_t kWholeBatchAttempts = 5;

std::size_t key_hash_of(const core::Entry& entry) {
  const auto key = entry.is_payload ? drivers::wire::key_of(payload_of(entry)) : std::string(entry.record.key_bytes());
  return key.empty() ? 0 : std::hash<std::string>()(key) | 1;
}

bool may_pass(core::ErrorKind kind) {
  return core::is_transient(kind) || kind == core::ErrorKind::internal || kind == core::ErrorKind::cancelled;
}

struct BatchLine {
  std::string bytes;  ///< with a line end
  bool is_text = false;
};

bool is_plain_text(const drivers::wire::Content& content) {
  const auto& text = content.bytes;
  return (content.type.empty() || content.type.starts_with("text/plain")) && !text.empty() && runtime::is_utf8(text) &&
         !text.contains('\0');
}

/// A value becomes a `$message` envelope if it looks like one, or is neither JSON nor plain text outside an array.
Result<BatchLine> batch_line_of(const core::Request& request, bool is_in_array) {
  FLEXI_TRY(auto content, drivers::wire::content_of(*request.payload.get_if<core::Json>()));
  if (auto& json = content.bytes; runtime::is_json(json)) {
    std::erase_if(json, [](char c) { return c == '\n' || c == '\r'; });
    json.erase(json.find_last_not_of(" \t") + 1).erase(0, json.find_first_not_of(" \t"));
    content.type.clear();
  } else if (const auto& text = content.bytes; !is_in_array && is_plain_text(content)) {
    return BatchLine{.bytes = text.ends_with('\n') ? text : text + "\n", .is_text = true};
  }
  return BatchLine{
      drivers::wire::payload_of({.bytes = std::move(content.bytes), .type = std::move(content.type)}).text + "\n"};
}

}  // namespace

Result<Timestamp> RequestSender::send() {
  FLEXI_TRY(cursor_.fill_window(kMaxPendingRecords, kMaxPendingBytes, Window::Storage::copied));
  if (cursor_.window().items().empty() || (cursor_.guard().is_searching() && in_flight_ > 0))
    return Scheduler::kWhenWoken;
  auto next = Scheduler::kWhenWoken;
  const auto batch = std::min(cursor_.destination()->sending.batch, batch_limit_);
  const auto selected = select_requests(std::min(request_allowance(next) * std::max<std::size_t>(batch, 1),
                                                 cursor_.guard().max_records()),
                                        next);
  if (selected.empty()) return next;
  FLEXI_TRY(cursor_.arm(selected.size(), selected.back()));
  if (!cursor_.may_send()) return Scheduler::kAgain;
  if (batch > 0) send_lines(selected);
  for (const auto offset : batch > 0 ? std::span<const core::Offset>() : selected)
    if (auto request = prepare_request(cursor_.window().at(offset))) send_request(std::move(*request), {offset});
  if (in_flight_ == 0) cursor_.disarm();
  return cursor_.destination()->sending.rate > 0 ? std::min(next, next_request_at_) : next;
}

std::size_t RequestSender::request_allowance(Timestamp& next) {
  // Requests that were due during the last moments may catch up, or a commit between two would lower a high rate.
  constexpr std::chrono::milliseconds kCatchUp{20};
  const auto& policy = cursor_.destination()->sending;
  const auto now = cursor_.now();
  if (const auto allowed_at = std::max(cursor_.retries().held_until(), next_request_at_); now < allowed_at) {
    next = allowed_at;
    return 0;
  }
  const auto slots = policy.batch > 0         ? 1
                     : policy.concurrency > 0 ? policy.concurrency
                                              : cursor_.environment().limits.concurrency;
  const auto free = static_cast<std::size_t>(std::max<std::int64_t>(slots - in_flight_, 0));
  if (policy.rate <= 0) return free;
  next_request_at_ = std::max(next_request_at_, now - kCatchUp);
  return std::min(free, 1 + static_cast<std::size_t>(std::chrono::duration<double>(now - next_request_at_).count() *
                                                     policy.rate));
}

std::vector<core::Offset> RequestSender::select_requests(std::size_t limit, Timestamp& next_retry) {
  const auto now = cursor_.now();
  const auto& policy = cursor_.destination()->sending;
  const bool in_order = policy.ordered || policy.batch > 0;
  std::vector<core::Offset> selected;
  std::unordered_set<std::size_t> busy_keys;
  for (auto& item : cursor_.window().items()) {
    if (selected.size() == limit) break;
    if (!item.key_hash) item.key_hash = key_hash_of(item.entry());
    if (!in_order && *item.key_hash != 0 && !busy_keys.insert(*item.key_hash).second) continue;
    // The first record of a batch decides when it is due.
    const bool is_due = !item.failures || item.failures->retry_at <= now || (in_order && !selected.empty());
    if (!item.in_flight && is_due) selected.push_back(item.offset);
    else if (!item.in_flight) next_retry = std::min(next_retry, item.failures->retry_at);
    if (in_order && (selected.empty() || policy.batch == 0)) break;
  }
  return selected;
}

std::optional<core::Request> RequestSender::prepare_request(Item& item) {
  const auto entry = item.entry();
  if (cursor_.withhold(item, entry)) return std::nullopt;
  if (!entry.defect.empty()) {
    cursor_.fail(item, core::invalid_argument(std::string(entry.defect)), Fault::record);
    return std::nullopt;
  }
  auto id = core::MessageId::parse(entry.id());
  if (!id) {
    cursor_.fail(item, id.error(), Fault::record);
    return std::nullopt;
  }
  core::Request request{.id = std::move(id).value(),
                        .action = cursor_.destination()->identity.label,
                        .payload = payload_of(entry),
                        .via = core::Via::amqp,
                        .ack = core::Ack::stored,
                        .id_from_caller = entry.id_from_caller,
                        .accepted_at = entry.accepted_at,
                        .id_scope = std::string(entry.key_scope),
                        .origin = std::string(entry.origin.encoded)};
  if (!cursor_.destination()->shape && !cursor_.destination()->target && !entry.is_control) return request;
  outgoing_.reset(cursor_.action(), *cursor_.destination(), 1);
  const auto added = outgoing_.add(entry, item.offset);
  if (!added) cursor_.fail(item, added.error(), Fault::record);
  else if (added.value() == OutgoingBatch::Added::filtered) cursor_.filter(item, entry);
  if (outgoing_.records().empty()) return std::nullopt;
  const auto& outgoing = outgoing_.records().front();
  if (cursor_.destination()->shape && cursor_.destination()->shape->reshapes())
    request.payload = drivers::wire::payload_of(outgoing.record);
  request.target = outgoing.target;
  return request;
}

/// The request's id is a digest of its records' ids, so a receiver recognises only the very same batch.
void RequestSender::send_lines(std::span<const core::Offset> selected) {
  const auto& policy = cursor_.destination()->sending;
  const bool is_array = !policy.array_prefix.empty();
  drivers::wire::Content lines{.bytes = policy.array_prefix,
                               .type = is_array ? "application/json" : "application/x-ndjson"};
  std::vector<core::Offset> offsets;
  std::string ids, target;
  for (const auto offset : selected) {
    auto& item = cursor_.window().at(offset);
    const auto request = prepare_request(item);
    if (!request) continue;
    const auto line = batch_line_of(*request, is_array);
    if (!line) {
      cursor_.fail(item, line.error(), Fault::record);
      continue;
    }
    if (!offsets.empty() &&
        (lines.bytes.size() + line.value().bytes.size() + policy.array_suffix.size() > kMaxLinesBytes ||
         request->target != target))
      break;
    target = request->target;
    lines.bytes += line.value().bytes;
    if (line.value().is_text) lines.type = "text/plain; charset=utf-8";
    if (is_array) lines.bytes.back() = ',';
    ids += request->id.str() + "\n";
    offsets.push_back(offset);
  }
  if (offsets.empty()) return;
  if (is_array) lines.bytes.replace(lines.bytes.size() - 1, 1, policy.array_suffix);
  core::Request request{.id = core::MessageId::parse(digest_id({cursor_.action(), ids})).value(),
                        .action = cursor_.destination()->identity.label,
                        .payload = drivers::wire::payload_of(lines),
                        .via = core::Via::amqp,
                        .ack = core::Ack::stored,
                        .target = std::move(target)};
  send_request(std::move(request), std::move(offsets));
}

void RequestSender::send_request(core::Request request, std::vector<core::Offset> offsets) {
  const auto& policy = cursor_.destination()->sending;
  const auto entry = cursor_.window().at(offsets.front()).entry();
  const auto now = cursor_.now();
  auto context =
      core::CallContext::with_timeout(policy.timeout.count() > 0 ? policy.timeout
                                                                 : cursor_.environment().limits.attempt_timeout);
  if (entry.expires_at > now && offsets.size() == 1)
    context = context.limited_to(std::chrono::ceil<std::chrono::milliseconds>(entry.expires_at - now));
  context.trace = trace_of(entry);
  if (policy.batch == 0) context.caller = entry.caller;  // a batch mixes callers
  context.hops = entry.hops;
  context.add_hop("listener");

  for (const auto offset : offsets) {
    auto& item = cursor_.window().at(offset);
    item.in_flight = true;
    cursor_.committer().count_attempt(item);
  }
  ++in_flight_;
  constexpr double kLongestIntervalSeconds = 1e6;
  if (policy.rate > 0)
    next_request_at_ += std::chrono::duration_cast<
        Timestamp::duration>(std::chrono::duration<double>(std::min(1 / policy.rate, kLongestIntervalSeconds)));
  auto done = [inbox = inbox_, task = task_, offsets = std::move(offsets),
               began = std::chrono::steady_clock::now()](Result<core::Reply> result) {
    const auto duration =
        std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - began);
    {
      std::lock_guard lock(inbox->mutex);
      inbox->responses.push_back({offsets, std::move(result), duration});
    }
    task->wake();
  };
  cursor_.destination()->requests->send(std::move(request), std::move(context), std::move(done));
}

/// Also holds or pauses the destination, if the answer asks for that.
Fault RequestSender::judge_failure(const core::Error& error) {
  const bool is_gone = error.status == 410 && cursor_.destination() && cursor_.destination()->sending.pauses_when_gone;
  const bool has_own_login = !cursor_.destination() || cursor_.destination()->sending.waits_when_refused;
  const bool is_login_refused = has_own_login && (error.status == 401 || error.status == 403);
  const bool waits = core::is_untaken(error) || is_login_refused || is_gone;
  const auto fault = waits ? Fault::destination : may_pass(error.kind) ? Fault::maybe_record : Fault::record;
  rejections_ = fault == Fault::record ? rejections_ + 1 : 0;
  const bool is_failing =
      fault != Fault::record || error.status == 404 || error.status == 405 || rejections_ >= kFailingRejections;
  cursor_.report_health(is_failing ? &error : nullptr);
  if (error.status != 0 && error.retry_after && fault != Fault::record)
    cursor_.retries().hold_until(cursor_.now() +
                                 std::min<std::chrono::milliseconds>(*error.retry_after, kLongestRetryAfter));
  if (is_gone) cursor_.committer().pause(core::kPausedAsGone);
  return fault;
}

void RequestSender::collect_failure(const Response& response) {
  const auto& error = response.result.error();
  const auto fault = judge_failure(error);
  // The same batch is sent again, so that its id is recognised. If it keeps failing, halving it finds the record that
  // the receiver refuses.
  const auto& earlier = cursor_.window().at(response.offsets.front()).failures;
  const bool splits = fault == Fault::record ||
                      (fault == Fault::maybe_record && earlier && earlier->attempts >= kWholeBatchAttempts - 1);
  batch_limit_ = std::max<std::size_t>(response.offsets.size() / (splits ? 2 : 1), 1);
  if (response.offsets.size() > 1 && fault == Fault::record) {
    rejections_ = 0;
    return;
  }
  for (const auto offset : response.offsets)
    cursor_.fail(cursor_.window().at(offset), error, response.offsets.size() > 1 ? Fault::destination : fault,
                 response.duration);
  const auto& item = cursor_.window().at(response.offsets.front());
  if (!cursor_.destination() || item.outcome != Outcome::pending) return;
  if (const auto& on_failure = cursor_.destination()->on_failure)
    on_failure({.kind = core::ErrorKind::unavailable,
                .message = cursor_.destination()->identity.display + ": " + error.message,
                .detail = error.status == 0 ? error.detail : "",
                .retry_after = error.retry_after,
                .status = error.status});
  else if (item.failures->attempts == 1)
    cursor_.environment().log.warning("message will be retried",
                                      {{"id", item.entry().id()},
                                       {"action", cursor_.destination()->identity.label},
                                       {"reason", item.failures->reason},
                                       {"detail", error.status == 0 ? error.detail : ""},
                                       {"attempts", 1},
                                       {"trace", item.entry().traceparent}});
}

void RequestSender::collect_answers() {
  std::unique_lock lock(inbox_->mutex);
  auto responses = std::exchange(inbox_->responses, {});
  lock.unlock();
  if (responses.empty()) return;

  for (auto& response : responses) {
    auto& [offsets, result, duration] = response;
    for (const auto offset : offsets) cursor_.window().at(offset).in_flight = false;
    if (!result) {
      collect_failure(response);
      continue;
    }
    cursor_.report_health(nullptr);
    rejections_ = 0;
    batch_limit_ = std::min(2 * batch_limit_, kMaxDeliveryRecords);
    for (const auto offset : offsets)
      cursor_.finish(cursor_.window().at(offset), result.value().filtered ? Outcome::filtered : Outcome::delivered);
    for (const auto offset : std::span(offsets).subspan(1))
      cursor_.committer().answer(offset, core::Reply{.message = "delivered"});
    cursor_.committer().answer(offsets.front(), std::move(result));
  }
  in_flight_ -= std::ssize(responses);
  cursor_.disarm();
  if (in_flight_ == 0) cursor_.flow().notify();
}

}  // namespace flexi::pipeline
