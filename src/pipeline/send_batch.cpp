// SPDX-License-Identifier: Apache-2.0
// The part of Sender that serves ordered destinations.
#include <algorithm>

#include "pipeline/sender.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

constexpr std::size_t kMinDeliveryRecords = 64;

}  // namespace

Result<Timestamp> Sender::send_batch() {
  if (in_flight_ > 0) return Scheduler::kWhenWoken;  // to the webhook that this destination replaces
  const auto limit = std::min({destination_->ordered->max_batch_records(), batch_limit_, guard_.max_records()});
  FLEXI_TRY(fill_window(limit, kMaxDeliveryBytes, Window::Storage::shared));
  if (window_.items().empty()) return Scheduler::kWhenWoken;
  if (environment_.scheduler.now() < retry_at_) return retry_at_;

  if (!resumed_) {
    resume_destination();
    return Scheduler::kAgain;  // its checkpoint is committed first
  }
  const auto count = std::min(limit, window_.items().size());
  FLEXI_TRY(arm(count, window_.items()[count - 1].offset));
  if (may_send()) deliver_batch(count);  // the process may have been stalled since the last check
  if (guard_.disarm()) commit_at_ = Scheduler::kAgain;
  return Scheduler::kAgain;
}

void Sender::resume_destination() try {
  const auto& progress = window_.progress();
  const auto resumed = destination_->ordered->resume(progress.checkpoint_address == destination_->identity.address ? progress.checkpoint : "");
  if (!resumed) return back_off(resumed.error());
  resumed_ = true;
  save_checkpoint();
} catch (const std::exception& exception) {
  back_off(core::internal("internal error", exception.what()));
}

void Sender::save_checkpoint() {
  auto& progress = window_.progress();
  auto checkpoint = destination_->ordered->checkpoint();
  auto address = checkpoint.empty() ? "" : destination_->identity.address;
  if (checkpoint == progress.checkpoint && address == progress.checkpoint_address) return;
  progress.checkpoint = std::move(checkpoint);
  progress.checkpoint_address = std::move(address);
  commit_at_ = Scheduler::kAgain;
}

void Sender::deliver_batch(std::size_t count) {
  outgoing_.reset(action_, *destination_, count);
  for (auto& item : std::span(window_.items()).first(count)) {
    const auto entry = item.entry();
    if (withhold(item, entry)) continue;
    const auto added = outgoing_.add(entry, item.offset);
    if (!added) fail(item, added.error(), Fault::record);
    else if (added.value() == OutgoingBatch::Added::filtered) filter(item, entry);
    else if (added.value() == OutgoingBatch::Added::repeated_id) break;
    else if (item.failures) ++redelivered_;
  }
  if (outgoing_.records().empty()) return;

  const auto delivered = outgoing_.deliver(writer_);
  save_checkpoint();
  std::size_t finished = 0;
  auto* item = window_.items().data();
  for (auto& record : outgoing_.records()) {
    while (item->offset < record.offset) ++item;
    finished += record.finished();
    if (record.stored) {
      finish(*item, Outcome::delivered);
      if (record.by_id) for_waiters_.emplace_back(item->offset, core::Reply{.message = "delivered"});
    } else if (record.rejection) {
      fail(*item, std::move(*record.rejection), Fault::record);
    }
  }
  // A destination that takes few records at a time is not offered thousands again and again.
  const bool only_checkpointed = delivered && finished == 0;
  if (!only_checkpointed)
    batch_limit_ = finished == outgoing_.records().size() ? std::min(4 * batch_limit_, kMaxDeliveryRecords) : std::max(4 * finished, kMinDeliveryRecords);
  if (finished > 0) destination_failures_ = 0;
  if (!delivered) return back_off(delivered.error());
  flow_.waiters().set_outage({});
  report_health(nullptr);
}

/// The failure is recorded for the oldest record, which holds up the others, and for those whose callers are waiting.
void Sender::back_off(core::Error error) {
  const auto fault = error.sent == core::Sent::maybe ? Fault::maybe_record : Fault::destination;
  if (error.kind != core::ErrorKind::deadline_exceeded) error.kind = core::ErrorKind::unavailable;  // a refused login is not the caller's login
  report_health(&error);
  const bool has_waiters = lease_ || flow_.waiters().size() > 0;
  bool is_oldest = true;
  for (auto& item : window_.items()) {
    if (item.outcome != Outcome::pending) continue;
    if (std::exchange(is_oldest, false)) fail(item, error, fault);
    else if (!has_waiters) break;
    else if (item.entry().expires_at != Timestamp{}) fail(item, error, Fault::destination);
  }
  retry_at_ = environment_.scheduler.now() + retry_delay(++destination_failures_, error);

  auto refusal = core::unavailable(error.message);
  refusal.answered = true;
  refusal.retry_after = std::chrono::seconds(1);
  const bool has_backlog = std::any_of(window_.items().begin(), window_.items().end(), [](auto& item) { return item.outcome == Outcome::pending; });
  flow_.waiters().set_outage(has_backlog ? std::optional(std::move(refusal)) : std::nullopt);
}

}  // namespace flexi::pipeline
