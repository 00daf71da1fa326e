// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/progress.hpp"
#include "pipeline/rendered_batch.hpp"
#include "pipeline/steps/forwarder.hpp"

namespace flexi::pipeline {

/// Passes consecutive inputs through an action's steps, and keeps their outcomes and encoded outputs. It changes
/// nothing else, so a run whose results are not wanted can be dropped.
/// Lifetime/threads: one thread executes it, and another may read it once is_done()
class StepRun final : private core::Steps::Sink {
 public:
  struct Inputs {
    std::size_t count = 0;
    std::function<core::Entry(std::size_t)> at{};  ///< with its context, and with cells only if the steps take them
    /// The run ends after the input whose outputs reach either limit.
    std::size_t max_outputs = 0, max_bytes = 0;
    std::function<bool()> stopping{};  ///< ends a step's wait for a service
  };
  struct Rejection {
    std::size_t index = 0;
    core::Error error;
    std::int64_t attempts = 1;
  };

  /// @param action FlowRow::first_action
  StepRun(const DestinationSpec& steps, const std::string& action, Inputs inputs)
      : inputs_(std::move(inputs)), outputs_(steps, action) {}

  /// @param steps those of the spec, or a copy
  void execute(core::Steps& steps);
  /// Any thread. The run ends after its current input.
  void cancel() { is_cancelled_ = true; }
  bool is_done() const { return is_done_; }

  /// Whether every input has an outcome.
  bool is_complete() const { return finished_ == inputs_.count; }
  /// Of each input: delivered, filtered, dead or pending.
  std::span<const Outcome> outcomes() const { return outcomes_; }
  std::span<const Rejection> rejections() const { return rejections_; }
  core::Entry input(std::size_t index) const { return inputs_.at(index); }
  Forwarder& outputs() { return outputs_; }
  /// An Error is that of a step, for which the pending inputs wait.
  const core::Result<void>& result() const { return result_; }

 private:
  bool finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) override;
  void reject(const core::Entry& input, core::Error error) override;
  void reject_after(const core::Entry& input, core::Error error, std::int64_t attempts) override;
  bool stopping() const override { return is_cancelled_ || (inputs_.stopping && inputs_.stopping()); }

  /// Takes the inputs of the next Steps::run(), and finishes those that the steps must not see.
  void load_group(std::size_t max_inputs);
  /// @param entry the next input, which has cells. It becomes their event
  /// @return whether it is finished
  bool run_on_cells(core::Entry& entry);
  void set_outcome(std::size_t index, Outcome outcome);
  void set_rejected(std::size_t index, core::Error error);
  bool has_room() const { return outputs_.size() < inputs_.max_outputs && outputs_.bytes() < inputs_.max_bytes; }

  const Inputs inputs_;
  Forwarder outputs_;
  std::vector<Outcome> outcomes_;
  std::vector<Rejection> rejections_;
  core::Result<void> result_ = core::ok();
  std::size_t loaded_ = 0, finished_ = 0;
  std::atomic<bool> is_cancelled_ = false, is_done_ = false;

  std::vector<core::Entry> group_;
  std::vector<std::size_t> group_indices_;
  std::size_t group_finished_ = 0;
  Texts texts_;
  core::CellSteps* cell_steps_ = nullptr;
  drivers::changes::CellRenderer renderer_;
};

}  // namespace flexi::pipeline
