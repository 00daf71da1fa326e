// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/changes/capture.hpp"

namespace flexi::connectors::postgres {

/// Turns the messages of transactions into events, and advances the position.
/// Lifetime/threads: the source's thread; the capture outlives it
class TransactionReader {
 public:
  /// @param push called when the intake's batch is full
  TransactionReader(Capture& capture, std::function<core::Result<void>()> push)
      : capture_(capture), writer_(capture.intake, capture.position), push_(std::move(push)) {}

  /// @param message any but a keepalive; its cells may be changed
  core::Result<void> read(StreamMessage& message);
  bool in_transaction() const { return transaction_.transaction != 0; }

 private:
  struct Relation {
    const CapturedTable* table;
    RowLayout layout;
  };

  core::Result<void> describe(const StreamMessage& message);
  core::Result<void> read_row(StreamMessage& message);
  core::Result<void> read_key_change(const Relation& relation, StreamMessage& message);
  core::Result<void> wait_until_visible();
  /// Fills the unchanged cells from the table, if it still has the row. They view the result.
  core::Result<pg::Rows> fetch_unchanged(const Relation& relation, Tuple& row);
  /// @param layout null: the table is not captured, and only the ordinal advances
  core::Result<void> add(const RowLayout* layout, RowEvent event);

  Capture& capture_;
  EventWriter writer_;
  const std::function<core::Result<void>()> push_;
  std::map<std::uint32_t, Relation> relations_;
  RowEvent transaction_;  ///< what its events have in common, and the last ordinal
};

}  // namespace flexi::connectors::postgres
