// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs an action's steps on source batches that wait for their commit. One transaction then holds the checkpoint, the
// outputs and the dead letters, and holds the inputs only if the action retains them.
//
// Invariants
//   1. Such a transaction is committed only while the steps' cursor has no backlog. Outputs therefore keep their order,
//      and the cursor's sender has nothing to commit at the same time.
//   2. The batches that have runs are the first of the writer's queue, and a commit has only such batches, or none.
//   3. Runs are provisional. Whenever one cannot be used, all are dropped, and the inputs are committed for the sender.
//
// Recovery: nothing is stored before the commit, so the source reads the batches again. CrashGuard can only find a
// committed record. A source therefore never has more runs than this process has committed batches of it: each restart
// gets closer to a record that crashes the steps, until that is in the first batch, which the sender runs.

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>

#include "pipeline/intake/admission.hpp"

namespace flexi::pipeline {

/// Lifetime/threads: under the flow's write lock, except for start_newest(); a function that may change the writer's
/// queue requires that queue's lock
class EarlySteps {
 public:
  using Queue = std::deque<SourceBatch>;
  /// How many full batches of a source should wait, so that the workers are busy during a commit.
  static constexpr std::size_t kWindow = 16;

  explicit EarlySteps(Flow& flow) : flow_(flow) {}

  /// @param steps null: the action has none
  void configure(const DestinationSpec* steps, const Retention& retention, Queue& queue);
  /// Drops all runs and starts none for a while, because other input must not wait behind them.
  void suspend(Queue& queue);
  /// Starts runs.
  /// @param writer woken when one is done
  /// @return how many batches to commit now
  std::size_t plan(Queue& queue, const std::shared_ptr<Scheduler::Task>& writer);
  /// Starts the run of a full batch that has just joined others with runs, because the writer may be in a commit.
  void start_newest(Queue& queue, const std::shared_ptr<Scheduler::Task>& writer);
  bool is_active() const { return is_active_; }
  /// When plan() stops waiting.
  core::Timestamp deadline() const { return wait_ ? wait_->until : Scheduler::kWhenWoken; }

  /// Adds the records and outcomes of the batches, if they have runs.
  void stage(const Queue& batches, Appender& appender, core::Transaction& transaction) const;
  /// After every commit.
  void committed(const Queue& batches, const core::Transaction& transaction);

 private:
  struct Wait {
    core::Timestamp until;
    core::Offset cursor_end;
  };

  bool is_possible(const core::CursorRow& cursor) const;
  void drop_runs(Queue& queue);
  void start_runs(Queue& queue, const std::shared_ptr<Scheduler::Task>& writer);
  void start_run(SourceBatch& batch, core::Timestamp now, const std::shared_ptr<Scheduler::Task>& writer);
  /// @param may_wait for a larger commit
  /// @return none: the first run cannot be used
  std::optional<std::size_t> count_ready(const Queue& queue, bool may_wait) const;
  void stage_inputs(std::span<const SourceBatch* const> group, Appender& appender,
                    core::Transaction& transaction) const;
  void stage_outcomes(const StepRun& run, core::Timestamp now, core::Transaction& transaction) const;

  Flow& flow_;
  DestinationSpec spec_;  ///< without steps: they never run early
  core::RowId cursor_ = 0;
  bool retains_inputs_ = false, is_active_ = false;
  runtime::Metrics::Counter filtered_counter_;
  std::map<core::RowId, std::size_t> committed_batches_;  ///< by source
  std::map<core::RowId, std::size_t> spare_runs_;  ///< how many more each source may start before the next plan()
  core::Timestamp suspended_until_{};
  std::optional<Wait> wait_;
};

}  // namespace flexi::pipeline
