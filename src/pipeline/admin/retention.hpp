// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// Deletes a flow's delivered history once it is too old or too large, or the disk is short of space. It never deletes
/// a batch that has an unfinished record, but does delete later ones, so a parked backlog or one failing record does
/// not make the journal grow.
/// Lifetime/threads: used under the flow's write lock
class Trimmer {
 public:
  explicit Trimmer(Flow& flow) : flow_(flow) {}

  /// Does a bounded amount of work.
  /// @return whether more is left
  core::Result<bool> trim(const Retention& configured);

 private:
  using Range = core::Transaction::Range;
  core::Result<bool> is_older_than(const core::BatchRow& batch, core::Timestamp time) const;
  /// @param empty receives the ranges that have no batches once the transaction is committed
  core::Result<bool> stage_batches(const Retention& retention, core::Timestamp now, core::Transaction& transaction,
                                   std::vector<Range>& empty) const;
  /// Stages the finished inputs of steps, which may lie between the outputs that a destination still needs.
  /// @return the offset that it has reached
  core::Result<core::Offset> stage_inputs(const Retention& retention, core::Timestamp now,
                                          core::Transaction& transaction) const;
  core::Result<bool> purge(const std::vector<Range>& empty, core::Timestamp now);

  void warn_of_early_deletion();

  Flow& flow_;
  core::Offset inputs_trimmed_to_ = 0;
  /// Keys of held records stay. They are revisited only now and then, when `purged_to_` is reset.
  core::Offset purged_to_ = 0;
  core::Timestamp next_full_purge_{};
};

}  // namespace flexi::pipeline
