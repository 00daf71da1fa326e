// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <mutex>

#include "pipeline/admin/retention.hpp"
#include "pipeline/flow_metrics.hpp"
#include "pipeline/intake/admission.hpp"
#include "pipeline/intake/unwritten_batches.hpp"
#include "pipeline/intake/write_through.hpp"
#include "pipeline/stage_timer.hpp"
#include "pipeline/steps/early_steps.hpp"

namespace flexi::pipeline {

/// Appends to one flow's journal. Each commit holds whatever arrived during the previous one. Between commits, it
/// releases delayed records and trims the history.
/// Lifetime/threads: any thread
class Writer {
 public:
  Writer(Flow& flow, FlowMetrics& metrics);
  ~Writer() { task_->stop(); }

  /// Starts it, or changes its settings. Requires the flow's write lock.
  /// @param steps null: the action has none
  void configure(Retention retention, WriteThrough::Queues queues, const DestinationSpec* steps = nullptr);
  /// In a cluster, one process releases a flow's delayed records and trims it.
  /// @param idle_interval the least time between two attempts to trim while nothing changes
  void set_maintainer(bool maintains, std::chrono::milliseconds idle_interval);
  /// The batch is committed after all earlier ones, and retried until that succeeds or its lease is forfeited.
  void push(SourceBatch batch);
  /// How many full batches a source should keep waiting, while the writer itself paces them; otherwise 0.
  std::size_t window() const { return window_; }
  /// A source is stopping, so its batches must not wait for steps or destinations.
  void hurry();
  /// @return overloaded if a limit is reached; `message.done` is then not called
  core::Result<void> publish(CallerMessage message);
  /// Tries once more to commit what a stopped source has pushed, and drops the rest.
  void withdraw(core::RowId source);
  /// Of the committed batches whose records are neither written nor delivered.
  std::vector<std::string> unwritten_locators();
  /// Tries to write those records.
  void write_unwritten();
  /// Looks for delayed records again, after others have added some.
  void recheck_delayed();
  /// Commits what waits, trims, and refuses further callers.
  void stop();
  /// Whether batches of sources are waiting because the disk has refused them.
  bool lacks_space() const { return lacks_space_; }

 private:
  core::Timestamp step();
  // These require the flow's write lock.
  /// Also requires `mutex_`.
  /// @return how many of the waiting batches to commit now
  std::size_t plan_commit(bool is_urgent);
  /// @param max_source_bytes no further batch is added once the commit has this size; none: all are committed
  core::Result<void> commit_waiting(std::optional<std::int64_t> max_source_bytes = {});
  core::Result<void> commit(std::deque<SourceBatch>& batches, std::deque<CallerMessage>& callers);
  void drop_unleased(std::deque<SourceBatch>& batches);
  void register_waiter(CallerMessage& message, const Admission::Verdict& verdict);
  /// @return empty if the caller has become a waiter
  RequestTarget::Done take_first(std::deque<CallerMessage>& callers);
  core::Result<void> release_delayed(core::Timestamp now);
  core::Result<void> maintain(core::Timestamp now);
  /// @return whether the disk is short of space, and the flow may have history to delete
  bool check_disk();
  /// Takes note of what other processes have committed.
  core::Result<void> follow_cluster(core::Timestamp now);

  Flow& flow_;
  const Environment& environment_;
  FlowMetrics& metrics_;
  runtime::Metrics::Counter cpu_seconds_ = StageTimer::counter(environment_.metrics, "commit");

  // Guarded by the flow's write lock.
  std::optional<Retention> retention_;  ///< none: not configured yet
  WriteThrough write_through_;
  Trimmer trimmer_;
  EarlySteps early_steps_{flow_};
  UnwrittenBatches unwritten_{flow_};
  core::Timestamp next_delayed_{}, next_maintenance_{}, trimmed_at_{};
  std::uint64_t trimmed_version_ = 0, followed_version_ = 0;
  std::int64_t untrimmed_bytes_ = 0, failures_ = 0;
  bool was_short_of_space_ = false;

  std::atomic<bool> maintains_, lacks_space_ = false, is_hurried_ = false;
  std::atomic<std::size_t> window_ = 0;
  std::atomic<std::chrono::milliseconds> idle_interval_{};

  std::mutex mutex_;  ///< the next four members
  std::deque<SourceBatch> batches_;
  std::deque<CallerMessage> callers_;
  std::int64_t caller_count_ = 0, caller_bytes_ = 0;  ///< including those being committed
  bool stopped_ = false;

  const std::shared_ptr<Scheduler::Task> task_;
};

}  // namespace flexi::pipeline
