// SPDX-License-Identifier: Apache-2.0
#pragma once

// While a flow's destinations make progress, a batch that can be read again is committed with its BatchLocator instead
// of its records. That fixes its offsets and its time, by which destinations recognise what they have stored.
//
// Invariants
//   1. The records stay in memory, here and in the flow's cache, until they are finished everywhere or written.
//   2. While there are such batches, the backlog is bounded, so the source waits for the slowest destination.
//   3. They are written when a destination fails or stalls, and when the pipeline stops.
//
// Recovery: restore_unwritten_batches(), in batch_recovery.hpp; for a shared journal, part_recovery.hpp.

#include <cstddef>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "pipeline/intake/admission.hpp"

namespace flexi::pipeline {

/// Whether one of the row's targets has not finished all of its records.
bool is_unfinished(const core::BatchRow& row, std::span<const core::CursorRow> cursors);

/// Lifetime/threads: under the flow's write lock
class UnwrittenBatches {
 public:
  /// How many full batches of a source should wait, so that it reads on during a commit.
  static constexpr std::size_t kWindow = 6;

  explicit UnwrittenBatches(Flow& flow) : flow_(flow) {}

  /// Removes the locators of batches whose records must be written.
  /// @return whether to commit now
  bool plan(std::deque<SourceBatch>& queue);
  bool is_active() const { return is_active_; }
  /// When plan() stops waiting for a larger commit.
  core::Timestamp deadline() const { return deadline_; }
  void committed(const core::Transaction& transaction);
  /// Calls write_all() if a destination fails or stalls.
  core::Result<void> maintain();
  core::Result<void> write_all();
  /// Of the batches that are neither written nor finished.
  std::vector<std::string> locators();

 private:
  void forget_finished(std::span<const core::CursorRow> cursors);

  Flow& flow_;
  std::deque<core::BatchRow> rows_;
  bool is_active_ = false;
  core::Timestamp progressed_at_{}, deadline_ = Scheduler::kWhenWoken;
};

}  // namespace flexi::pipeline
