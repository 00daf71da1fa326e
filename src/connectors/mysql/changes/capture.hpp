// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the snapshots and the log of one run share.
//
// Invariant: whenever the log lacks rows that have changed, their table is marked for a new snapshot in the checkpoint
// that passes them.

#include <map>
#include <set>
#include <string>

#include "connectors/mysql/changes/change_source.hpp"
#include "connectors/mysql/changes/charsets.hpp"
#include "connectors/mysql/changes/event_writer.hpp"
#include "connectors/mysql/changes/table_choice.hpp"

namespace flexi::connectors::mysql::changes {

struct Capture {
  using State = TablePosition::State;

  core::Intake& intake;
  Server& server;
  const Options& options;
  const tables::Selection& selection;
  std::map<std::string, core::TableProgress>& progress;
  Position position{};
  TableChoice choice{};
  binlog::GtidSet in_choice{};  ///< the transactions that `choice` reflects at least
  EventWriter writer{intake, position, options.events};
  Charsets charsets{server.connection()};

  /// Sets the position, unless it has begun.
  void begin_at(const binlog::GtidSet& executed);
  /// A transaction is logged before it is visible.
  /// @return all that are executed
  core::Result<binlog::GtidSet> wait_until_executed(const binlog::GtidSet& transactions);
  core::Result<void> choose_tables();
  /// From the catalog.
  core::Result<Table> describe(const std::string& table);
  /// Reads the statements and next keys of the tables that may have changed.
  core::Result<void> update_structures();
  /// Adds a `settled` event, with the present state of MariaDB's sequences.
  core::Result<void> add_settled_event();
  /// Takes the catalog's definition without a snapshot.
  core::Result<void> adopt(const std::string& table);
  /// Its name in the position, if this transaction's changes of it are read; otherwise null.
  const std::string* followed(const binlog::TableName& name, const binlog::Gtid& transaction) const;

  /// The transaction has changed rows that the log lacks.
  /// @param name without a table: any may have changed
  void mark_missing(const binlog::TableName& name, const binlog::Gtid& transaction, const std::string& reason);
  void mark_cascade(const std::string& table, const binlog::Gtid& transaction);
  void mark_dependents(const binlog::TableName& parent, const binlog::Gtid& transaction);
  bool needs_snapshot(const std::string& table) const;

  /// @return an Error if the source is stopping
  core::Result<void> push();
  void report_tables();
};

}  // namespace flexi::connectors::mysql::changes
