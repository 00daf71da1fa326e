// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <span>

#include "pipeline/cursor_state.hpp"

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
  class StepSink;

  core::Result<void> run_steps(std::span<Item> items, Forwarder& forwarder, std::size_t room);
  void pass_to_action(std::span<Item> items, Forwarder& forwarder);

  CursorState& cursor_;
  const std::atomic<bool>& interrupted_;
  OutgoingBatch outgoing_;
};

}  // namespace flexi::pipeline
