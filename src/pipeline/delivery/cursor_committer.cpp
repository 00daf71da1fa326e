// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/cursor_committer.hpp"

#include <algorithm>
#include <chrono>

#include "pipeline/cluster/stored_replies.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

void CursorCommitter::pause(std::string reason) {
  pause_ = std::move(reason);
  commit_soon();
}

Result<void> CursorCommitter::commit() {
  if (lease_ && lease_->is_forfeited()) return core::conflict("this process no longer owns the destination");
  core::Transaction transaction;
  window_.stage(transaction);
  transaction.change(cursor_).added.redelivered = redelivered_;
  transaction.attempts = attempts_;
  if (!pause_.empty()) transaction.pauses.push_back({cursor_, pause_});
  if (lease_) {
    transaction.fences.push_back(lease_->row());
    for (const auto& [offset, result] : for_waiters_)
      if (window_.at(offset).entry().expires_at != Timestamp{}) store_reply(transaction, offset, result);
  }
  if (const auto committed = forwarder_ ? forwarder_->commit(flow_, transaction) : flow_.commit(transaction);
      !committed) {
    if (lease_ && forfeits_lease(committed.error())) lease_->forfeit();
    return committed;
  }
  observe_delivery_time();
  window_.committed();
  forwarder_.reset();
  attempts_.clear();
  pause_.clear();
  metrics_.count(transaction, flow_);
  delivered_ += static_cast<std::uint64_t>(transaction.change(cursor_).added.delivered);
  redelivered_ = journal_failures_ = 0;
  committed_at_ = flow_.environment().scheduler.now();
  commit_at_ = Timestamp::max();
  for (const auto& [offset, result] : std::exchange(for_waiters_, {})) flow_.waiters().answer(offset, result);
  return core::ok();
}

void CursorCommitter::observe_delivery_time() {
  if (!delivery_seconds_) return;
  const auto oldest = std::ranges::find(window_.items(), Outcome::delivered, &Window::Item::outcome);
  if (oldest == window_.items().end()) return;
  const std::chrono::duration<double> time = flow_.environment().scheduler.now() - oldest->row->appended_at;
  delivery_seconds_->observe(std::max(time.count(), 0.0));
}

void CursorCommitter::commit_later() {
  constexpr std::chrono::milliseconds kInterval{500};
  commit_at_ = std::min(commit_at_, committed_at_ + kInterval);
}

Timestamp CursorCommitter::back_off(const core::Error& error) {
  flow_.environment().log.write(journal_failures_ == 0 ? runtime::LogLevel::warning : runtime::LogLevel::debug,
                                "delivery progress cannot be saved",
                                {{"action", flow_.cursor(cursor_).identity.label},
                                 {"because", error.message},
                                 {"detail", error.detail}});
  return flow_.environment().scheduler.now() + kJournalBackoff.delay(++journal_failures_);
}

}  // namespace flexi::pipeline
