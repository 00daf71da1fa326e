// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/step_run.hpp"

#include <algorithm>
#include <utility>

#include "core/sequential_access.hpp"

namespace flexi::pipeline {

void StepRun::execute(core::Steps& steps) {
  outcomes_.resize(inputs_.count, Outcome::pending);
  cell_steps_ = dynamic_cast<core::CellSteps*>(&steps);
  const auto max_inputs = std::min(steps.max_inputs(), inputs_.max_outputs);
  while (!is_complete() && finished_ == loaded_ && has_room() && !is_cancelled_) {
    load_group(max_inputs);
    if (group_.empty()) continue;
    auto result = steps.run(group_, *this);
    if (result) continue;
    result_ = std::move(result);
    break;
  }
  is_done_ = true;
}

void StepRun::load_group(std::size_t max_inputs) {
  group_.clear();
  group_indices_.clear();
  group_finished_ = 0;
  if (!texts_.empty()) texts_.clear();
  for (; loaded_ < inputs_.count && group_.size() < max_inputs; ++loaded_) {
    auto entry = input(loaded_);
    if (const auto& value = entry.record.value) core::expect_reads_after(value->data(), value->size());
    if (entry.has_cells && run_on_cells(entry)) {
      ++loaded_;
      return;  // the outputs may be full
    }
    if (entry.is_control) {
      if (!group_.empty()) return;  // it must follow their outputs
      outputs_.add(entry, 0, {.record = entry.record, .schema = entry.schema});
      set_outcome(loaded_, Outcome::delivered);
    } else if (const auto unwrapped = unwrap(entry, texts_); !unwrapped) {
      set_rejected(loaded_, unwrapped.error());
    } else {
      group_.push_back(entry);
      group_indices_.push_back(loaded_);
    }
  }
}

bool StepRun::run_on_cells(core::Entry& entry) {
  using Result = core::CellSteps::Outcome;
  core::CellSteps::Cells cells{.layout = entry.schema, .row = entry.record.value_bytes()};
  entry = rendered(entry, renderer_);
  const auto result = entry.defect.empty() ? cell_steps_->run_on_cells(entry, cells, *this) : Result::needs_event;
  if (result == Result::needs_event) return false;
  if (result == Result::kept) outputs_.add_cells(entry, cells);
  set_outcome(loaded_, result == Result::kept ? Outcome::delivered : Outcome::filtered);
  return true;
}

bool StepRun::finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) {
  for (std::size_t i = 0; i < outputs.size(); ++i) outputs_.add(input, i, outputs[i]);
  set_outcome(group_indices_[group_finished_++], outputs.empty() ? Outcome::filtered : Outcome::delivered);
  return has_room();
}

void StepRun::reject(const core::Entry&, core::Error error) {
  set_rejected(group_indices_[group_finished_++], std::move(error));
}

void StepRun::reject_after(const core::Entry& input, core::Error error, std::int64_t attempts) {
  reject(input, std::move(error));
  rejections_.back().attempts = attempts;
}

void StepRun::set_outcome(std::size_t index, Outcome outcome) {
  outcomes_[index] = outcome;
  ++finished_;
}

void StepRun::set_rejected(std::size_t index, core::Error error) {
  rejections_.push_back({index, std::move(error)});
  set_outcome(index, Outcome::dead);
}

}  // namespace flexi::pipeline
