// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "pipeline/crash_guard.hpp"
#include "pipeline/flow_metrics.hpp"
#include "pipeline/forwarder.hpp"
#include "pipeline/lease.hpp"
#include "pipeline/outgoing_batch.hpp"
#include "pipeline/window.hpp"

namespace flexi::pipeline {

inline constexpr std::size_t kMaxDeliveryRecords = 65'536, kMaxDeliveryBytes = 4 << 20;

/// What caused a failed attempt.
enum class Fault { record, maybe_record, destination };

/// What all ways of sending share: a cursor's unfinished records, the commit of their outcomes, and the destination's back-off and health.
/// Lifetime/threads: the sender's task; describe() on any thread
class CursorState {
 public:
  using Item = Window::Item;

  /// @param writer Delivery::writer
  /// @param lease  null outside a cluster
  CursorState(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer, std::shared_ptr<Lease> lease);

  Flow& flow() const { return flow_; }
  const Environment& environment() const { return environment_; }
  core::Timestamp now() const { return environment_.scheduler.now(); }
  core::RowId id() const { return cursor_; }
  const std::string& writer() const { return writer_; }
  /// Delivery::action, which a rename must not change.
  const std::string& action() const { return action_; }
  Window& window() { return window_; }
  const CrashGuard& guard() const { return guard_; }
  const std::optional<DestinationSpec>& destination() const { return destination_; }
  /// @return whether it is another object than before
  bool adopt(std::optional<DestinationSpec> destination);
  bool may_send() const { return !lease_ || lease_->is_valid(now()); }
  bool is_forfeited() const { return lease_ && lease_->is_forfeited(); }

  core::Result<void> fill_window(std::size_t max_records, std::size_t max_bytes, Window::Storage storage);
  /// Commits the crash guard's mark, if one is needed.
  core::Result<void> arm(std::size_t records, core::Offset last);
  void disarm();

  /// Finishes a record that must not be sent, because it has expired or crashes the process. @return whether it did
  bool withhold(Item& item, const core::Entry& entry);
  void finish(Item& item, Outcome outcome);
  void filter(Item& item, const core::Entry& entry);
  void fail(Item& item, core::Error error, Fault fault, std::chrono::microseconds duration = {});
  void count_attempt(const Item& item) { redelivered_ += item.failures != nullptr; }
  void count_control_event() { ++control_events_; }

  // These take effect with the next commit.
  void answer(core::Offset offset, core::Result<core::Reply> result) { for_waiters_.emplace_back(offset, std::move(result)); }
  void pause(std::string reason);
  Forwarder& start_forwarding() { return forwarder_.emplace(*destination_, action_); }

  core::Result<void> commit();
  void commit_soon() { commit_at_ = Scheduler::kAgain; }
  /// Timestamp::max(): nothing has changed.
  core::Timestamp commit_at() const { return commit_at_; }
  /// @return when to try again
  core::Timestamp report_journal_failure(const core::Error& error);

  /// Delays all records. The failure is recorded for the oldest, which holds up the others, and for those whose callers are waiting.
  void back_off(core::Error error);
  /// The next back-off is the shortest again.
  void report_progress() { destination_failures_ = 0; }
  bool is_failing() const { return destination_failures_ > 0; }
  void end_back_off();
  core::Timestamp retry_at() const { return retry_at_; }
  /// For Retry-After.
  void hold_until(core::Timestamp time) { held_until_ = std::max(held_until_.load(), time); }
  core::Timestamp held_until() const { return held_until_; }
  /// @param error null: it works
  void report_health(const core::Error* error);
  /// Fills in what is not in its CursorRow.
  void describe(DestinationStatus& status) const;

 private:
  /// For a record whose caller waits for `stored`. @return false if another caller was answered `accepted`, or has a deadline after `time`
  bool abandon(const Item& item, const core::Entry& entry, core::Timestamp time);
  std::chrono::milliseconds retry_delay(std::int64_t failures, const core::Error& error);

  Flow& flow_;
  const Environment& environment_;
  FlowMetrics& metrics_;
  const core::RowId cursor_;
  const std::string writer_;
  const std::shared_ptr<Lease> lease_;

  Window window_;
  CrashGuard guard_;
  std::optional<DestinationSpec> destination_;
  std::string action_;
  RetryPolicy retry_;
  core::Timestamp retry_at_{}, committed_at_{}, commit_at_ = core::Timestamp::max();
  std::int64_t destination_failures_ = 0, journal_failures_ = 0;
  runtime::Metrics::Counter filtered_counter_;

  // For the next commit.
  std::optional<Forwarder> forwarder_;
  std::vector<core::AttemptRow> attempts_;
  std::string pause_;
  std::int64_t redelivered_ = 0;
  std::vector<std::pair<core::Offset, core::Result<core::Reply>>> for_waiters_;

  std::atomic<std::uint64_t> delivered_ = 0, control_events_ = 0;
  std::atomic<core::Timestamp> oldest_{}, held_until_{};

  mutable std::mutex mutex_;  ///< the members below
  std::string failure_, last_error_;
  core::Timestamp last_error_at_{};
  bool failure_outlasts_backlog_ = false;
};

}  // namespace flexi::pipeline
