// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <vector>

#include "pipeline/delivery/cursor_state.hpp"

namespace flexi::pipeline {

/// Runs an action's steps, or passes its records to another action. The outputs are appended in the transaction that
/// finishes their inputs.
class OutputSender {
 public:
  /// @param interrupted ends a step's wait for a service
  OutputSender(CursorState& cursor, const std::atomic<bool>& interrupted)
      : cursor_(cursor), interrupted_(interrupted) {}

  /// @return when to call it next; an Error is the journal's
  core::Result<core::Timestamp> send();

 private:
  using Item = Window::Item;
  using Runs = std::vector<std::shared_ptr<StepRun>>;

  core::Result<void> run_steps(std::span<Item> items, Forwarder& forwarder, std::size_t room);
  /// Divides the first items among the cores, and waits for them. The limits apply to each run.
  Runs run_in_parallel(std::span<Item* const> items, std::size_t max_outputs, std::size_t max_bytes);
  void apply_outcomes(const StepRun& run, std::span<Item* const> items);
  void pass_to_action(std::span<Item> items, Forwarder& forwarder);

  CursorState& cursor_;
  const std::atomic<bool>& interrupted_;
  OutgoingBatch outgoing_;
};

}  // namespace flexi::pipeline
