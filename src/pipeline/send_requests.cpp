// SPDX-License-Identifier: Apache-2.0
// The part of Sender that serves webhooks and services.
#include <algorithm>
#include <unordered_set>

#include "pipeline/receipts.hpp"
#include "pipeline/sender.hpp"
#include "pipeline/shape.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

// Records that are failing, or queued behind a failing one of their key, hold up other keys once they fill the window.
constexpr std::size_t kMaxPendingRecords = 4096, kMaxPendingBytes = 32 << 20;

std::size_t key_hash_of(const core::Entry& entry) {
  const auto key = entry.is_payload ? drivers::wire::key_of(payload_of(entry)) : std::string(entry.record.key_bytes());
  return key.empty() ? 0 : std::hash<std::string>()(key) | 1;
}

bool may_pass(core::ErrorKind kind) { return core::is_transient(kind) || kind == core::ErrorKind::internal || kind == core::ErrorKind::cancelled; }

}  // namespace

Result<Timestamp> Sender::send_requests() {
  FLEXI_TRY(fill_window(kMaxPendingRecords, kMaxPendingBytes, Window::Storage::copied));
  if (guard_.is_searching() && in_flight_ > 0) return Scheduler::kWhenWoken;
  auto next_retry = Scheduler::kWhenWoken;
  const auto selected = select_requests(std::min<std::size_t>(environment_.limits.concurrency - in_flight_, guard_.max_records()), next_retry);
  if (selected.empty()) return next_retry;
  FLEXI_TRY(arm(selected.size(), selected.back()));
  for (const auto offset : selected) send_request(window_.at(offset));
  if (in_flight_ == 0 && guard_.disarm()) commit_at_ = Scheduler::kAgain;
  return next_retry;
}

std::vector<core::Offset> Sender::select_requests(std::size_t limit, Timestamp& next_retry) {
  const auto now = environment_.scheduler.now();
  std::vector<core::Offset> selected;
  std::unordered_set<std::size_t> busy_keys;
  for (auto& item : window_.items()) {
    if (selected.size() == limit) break;
    if (!item.key_hash) item.key_hash = key_hash_of(item.entry());
    if ((*item.key_hash != 0 && !busy_keys.insert(*item.key_hash).second) || item.in_flight) continue;
    if (item.failures && item.failures->retry_at > now) next_retry = std::min(next_retry, item.failures->retry_at);
    else selected.push_back(item.offset);
  }
  return selected;
}

void Sender::send_request(Item& item) {
  const auto entry = item.entry();
  if (withhold(item, entry)) return;
  if (!entry.defect.empty()) return fail(item, core::invalid_argument(std::string(entry.defect)), Fault::record);
  auto id = core::MessageId::parse(entry.id());
  if (!id) return fail(item, id.error(), Fault::record);
  core::Request request{.id = std::move(id).value(),
                        .action = destination_->identity.label,
                        .payload = payload_of(entry),
                        .via = core::Via::amqp,
                        .ack = core::Ack::stored,
                        .id_from_caller = entry.id_from_caller,
                        .accepted_at = entry.accepted_at};
  if (destination_->shape) {
    auto shaped = destination_->shape->apply(request);
    if (!shaped) return fail(item, shaped.error(), Fault::record);
    if (!shaped.value()) return filter(item, entry);
    request.payload = std::move(*shaped.value());
  }

  auto context = core::CallContext::with_timeout(environment_.limits.attempt_timeout);
  if (const auto now = environment_.scheduler.now(); entry.expires_at > now)
    context = context.limited_to(std::chrono::ceil<std::chrono::milliseconds>(entry.expires_at - now));
  context.trace = trace_of(entry);
  context.caller = entry.caller;
  context.hops = entry.hops;
  context.add_hop("listener");

  item.in_flight = true;
  ++in_flight_;
  if (item.failures) ++redelivered_;
  destination_->requests->send(std::move(request), std::move(context), [inbox = inbox_, task = task_, offset = item.offset](Result<core::Reply> result) {
    {
      std::lock_guard lock(inbox->mutex);
      inbox->answers.emplace_back(offset, std::move(result));
    }
    task->wake();
  });
}

void Sender::collect_answers() {
  std::unique_lock lock(inbox_->mutex);
  auto answers = std::exchange(inbox_->answers, {});
  lock.unlock();
  if (answers.empty()) return;

  for (auto& [offset, result] : answers) {
    auto& item = window_.at(offset);
    item.in_flight = false;
    if (result) {
      report_health(nullptr);
      finish(item, result.value().filtered ? Outcome::filtered : Outcome::delivered);
      for_waiters_.emplace_back(offset, std::move(result));
      continue;
    }
    const auto& error = result.error();
    report_health(may_pass(error.kind) ? &error : nullptr);
    fail(item, error, core::is_untaken(error) ? Fault::destination : may_pass(error.kind) ? Fault::maybe_record : Fault::record);
    if (destination_ && item.outcome == Outcome::pending && item.failures->attempts == 1)
      environment_.log.warning("message is tried again later",
                               {{"id", item.entry().id()},
                                {"action", destination_->identity.label},
                                {"reason", item.failures->reason},
                                {"detail", error.detail},
                                {"attempts", 1},
                                {"trace", item.entry().traceparent}});
  }
  in_flight_ -= std::ssize(answers);
  if (guard_.disarm()) commit_at_ = Scheduler::kAgain;
  if (in_flight_ == 0) flow_.notify();
}

}  // namespace flexi::pipeline
