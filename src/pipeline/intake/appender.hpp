// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "pipeline/flow.hpp"
#include "pipeline/intake/spans.hpp"

namespace flexi::pipeline {

/// The entry with its batch's time and hops, unless it has its own.
core::Entry with_context(core::Entry entry, const core::BatchRow& batch);
/// The same for one of its own entries.
core::Entry entry_of(const core::BatchRow& batch, std::size_t index);
/// Likewise, but cells are not rendered.
core::Entry stored_entry_of(const core::BatchRow& batch, std::size_t index);

/// Adds a held row to a transaction, or its removal, together with the change of its cursor's counts.
void hold(core::Transaction& transaction, core::HeldRow row);
void release(core::Transaction& transaction, const core::HeldRow& row);

/// Adds records for one flow to a transaction: assigns offsets, forms batches, and counts the records as pending.
/// Lifetime/threads: the flow's write lock is held from construction until the transaction is committed or dropped
class Appender {
 public:
  Appender(Flow& flow, core::Transaction& transaction);

  /// @param digest KeyRow::digest, if the entry has a text id
  /// @param hops   BatchRow::hops
  core::Offset add(const core::Entry& entry, std::uint64_t digest, const Targets& targets, std::string_view hops = {});
  /// Adds entries that all have position ids.
  void add_batch(std::shared_ptr<const core::Batch> batch, const Spans& spans, const Targets& targets,
                 std::string_view hops);
  /// Adds a batch whose records are not stored, and cannot be found by their ids.
  /// @param locator BatchRow::locator
  void add_unwritten(std::shared_ptr<const core::Batch> batch, std::string locator, const Targets& targets,
                     std::string_view hops);
  /// Appends a record that has been in a journal before, for one cursor. It gets a text id, so that destinations
  /// recognise it by that.
  /// @param digest none: the digest that the id already has
  core::Result<void> add_again(core::Entry entry, core::RowId cursor, std::optional<std::uint64_t> digest = {});
  /// Indexes the id of a record that is held instead of appended.
  void add_key(std::string id, std::uint64_t digest);

  /// Completes the transaction.
  /// @return the batches without targets, which are left out of it
  std::vector<core::BatchRow> finish();

  core::Timestamp now() const { return now_; }
  /// Of the rows that follow.
  void set_time(core::Timestamp time);
  /// Adds the open row to the transaction.
  /// @return the offset of the next record
  core::Offset close_row();

 private:
  core::Batch& open_batch(const Targets& targets, std::string_view hops);
  void begin_row(std::shared_ptr<const core::Batch> batch, const Targets& targets, std::string_view hops);
  void end_row();

  Flow& flow_;
  core::Transaction& transaction_;
  core::FlowRow flow_row_;
  core::Timestamp now_;
  core::BatchRow row_;                 ///< being filled, if it has a batch
  std::shared_ptr<core::Batch> open_;  ///< its batch
  Spans spans_;
  std::vector<core::KeyRow> held_keys_;
  std::vector<core::BatchRow> untargeted_;
};

}  // namespace flexi::pipeline
