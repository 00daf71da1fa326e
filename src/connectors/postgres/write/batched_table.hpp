// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <vector>

#include "connectors/postgres/write/binary_copy.hpp"
#include "connectors/postgres/write/pending_changes.hpp"
#include "connectors/postgres/write/session.hpp"

namespace flexi::connectors::postgres {

/// Collects the writes of one table into few statements. A long run of new rows becomes a COPY, first of text,
/// and then in the binary format.
/// Lifetime/threads: one transaction; the arguments of the constructor outlive it
class BatchedTable : public tables::TargetTable {
 public:
  const tables::TableDefinition& definition() const final { return layout_.definition; }
  /// The server names a missing index when it plans a statement.
  core::Result<void> check_key(const tables::Key&) final { return core::ok(); }
  core::Result<void> flush() final;

 protected:
  /// @param merges as for PendingChanges
  BatchedTable(WriteSession& session, const TableAddress& address, const TableLayout& layout, bool merges)
      : session_(session), address_(address), layout_(layout), pending_(merges) {}

  core::Result<void> add(const RowChange& change, PendingChanges::Operation operation);
  /// Queues their statements.
  virtual core::Result<void> send(const PendingChanges& changes) = 0;
  virtual WriteSession::Handlers copy_handlers() = 0;

  WriteSession& session_;
  const TableAddress& address_;
  const TableLayout& layout_;

 private:
  core::Result<void> add_as_text(const RowChange& change, PendingChanges::Operation operation);
  core::Result<void> begin_copy();

  PendingChanges pending_;
  std::vector<const Column*> copied_columns_;
  std::optional<BinaryCopy> binary_;  ///< since the first COPY
};

}  // namespace flexi::connectors::postgres
