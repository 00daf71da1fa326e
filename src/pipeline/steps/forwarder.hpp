// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>

#include "core/cell_steps.hpp"
#include "pipeline/intake/appender.hpp"
#include "pipeline/intake/spans.hpp"

namespace flexi::pipeline {

/// Collects the outputs of one cursor's steps or `action:` destination, and appends them in the transaction that
/// advances that cursor.
/// Lifetime/threads: one thread, for one commit
class Forwarder {
 public:
  /// @param action FlowRow::first_action
  Forwarder(const DestinationSpec& spec, const std::string& action);

  /// @param input with its context
  /// @param index of the output among those of its input
  void add(const core::Entry& input, std::size_t index, const core::Steps::Output& output);
  /// The only output of an input that had cells.
  /// @param input rendered, and with its context
  void add_cells(const core::Entry& input, core::CellSteps::Cells cells);
  /// Moves the outputs of later inputs here.
  void take(Forwarder& later);
  std::size_t size() const { return size_; }
  std::size_t bytes() const { return bytes_; }
  /// The output that was added last.
  core::Entry back() const { return (*parts_.back().batch)[parts_.back().batch->size() - 1]; }

  /// Adds the outputs to a transaction that the caller commits.
  void append(Appender& appender, core::Transaction& transaction, const Targets& targets) const;
  /// Takes the receiving flow's write lock. May be repeated with a new transaction.
  /// @param from the cursor's flow
  core::Result<void> commit(Flow& from, core::Transaction& transaction) const;

 private:
  struct Part {
    std::shared_ptr<core::Batch> batch;
    std::string hops;
    bool has_text_ids = false;
    Spans spans{};
  };

  void add_entry(const core::Entry& entry, std::string_view hops);

  Flow* const into_;
  const bool is_steps_;
  const std::string producer_;
  std::vector<Part> parts_;
  /// Of each content among the outputs of the current input, once it has two.
  std::map<std::uint64_t, std::uint64_t> occurrences_;
  std::uint64_t first_checksum_ = 0;
  std::size_t size_ = 0, bytes_ = 0;
};

}  // namespace flexi::pipeline
