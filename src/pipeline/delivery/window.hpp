// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "pipeline/intake/appender.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

/// The oldest unfinished records of one cursor. Its user gives them outcomes; the window turns these into a
/// transaction.
/// Lifetime/threads: one thread at a time, and one window per cursor
class Window {
 public:
  struct Item {
    core::Offset offset = 0;
    const core::BatchRow* row = nullptr;  ///< the window keeps it for as long as it has the item
    std::size_t bytes = 0;                ///< in the batch where it is stored
    Outcome outcome = Outcome::pending;
    bool in_flight = false;
    std::uint32_t count = 1;  ///< more than one: a run of rows, which may only be delivered or split

    std::optional<std::size_t> key_hash{};  ///< computed on demand; 0: it has no key
    std::unique_ptr<Failures> failures{};

    core::Offset end() const { return offset + count; }
    core::Entry entry() const { return entry_of(*row, offset - row->first); }
    /// Likewise, but cells are not rendered.
    core::Entry stored_entry() const { return stored_entry_of(*row, offset - row->first); }
    Failures& edit_failures() { return failures ? *failures : *(failures = std::make_unique<Failures>()); }
  };

  /// A record that may stay for long is copied, so that it does not keep its whole batch in memory.
  /// With `runs`, batches are shared, and rows with like cells become one item (core::RowRun).
  enum class Storage { shared, copied, runs };

  Window(Flow& flow, core::RowId cursor);

  /// Loads records until either limit is reached. A run counts as one, and another storage splits all runs.

  core::Result<void> fill(std::size_t max_records, std::size_t max_bytes, Storage storage);
  /// Gives each row its own item. References to items become invalid.
  void split_runs();
  /// In ascending order of offset.
  std::vector<Item>& items() { return items_; }
  Item& at(core::Offset offset);
  /// Its checkpoint and crash state may be changed; stage() saves them.
  Progress& progress() { return progress_; }

  /// Adds the outcomes, dead letters and progress to a transaction. Requires a successful fill().
  void stage(core::Transaction& transaction);
  /// Drops the finished records, once that transaction is committed.
  void committed();

 private:
  /// Makes `row_` the batch that contains `offset`, or else the next one.
  core::Result<void> seek(core::Offset offset);
  Item& add(core::Offset offset, Storage storage);
  void stage_progress(core::Transaction& transaction);
  void extend_to_run(Item& item);
  void release_unused_rows();

  Flow& flow_;
  const core::RowId cursor_;
  Progress progress_;
  bool restored_ = false;  ///< the stored pending records are loaded
  core::Offset unread_;
  std::shared_ptr<const core::BatchRow> row_;
  std::vector<Item> items_;
  std::vector<std::shared_ptr<const core::BatchRow>> item_rows_;  ///< in the order of their items
  std::size_t bytes_ = 0;
  bool may_have_runs_ = false;
};

}  // namespace flexi::pipeline
