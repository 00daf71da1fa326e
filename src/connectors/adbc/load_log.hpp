// SPDX-License-Identifier: Apache-2.0
#pragma once

// The loads of one table, in `flexiconnect_loads` of its schema. It needs neither transactions nor locks.
//
// Format (load log 1): a row has the table's name, a run, the name of its staging table, a sync state, the
//   parquet::fields_text() of the columns that have a type, and a signature. In these texts, % begins a byte in
//   hexadecimal. The highest run counts. An odd one is a claim, which precedes the change, and the next even one
//   follows.
// Invariant: a claim is true of both the old and the new rows. It has no position, so the next run reads all rows.
// Invariant: every change reads the run's own staging table. A run drops all others after its claim, and then checks
//   that it still has its own. So at most one of two overlapping runs publishes, however long either is frozen.
// Invariant: the state of a partition is a further row, under tables::Partition::state_name(). It is written after its
//   table's claim, and again after the change.
// Recovery: the signature tells whether the table has the columns of a claim, or of the run before it.

#include <cstdint>
#include <string>
#include <vector>

#include "connectors/adbc/load_columns.hpp"
#include "tables/partition.hpp"

namespace flexi::connectors::adbc {

struct LoadRecord {
  std::string table{}, stage{};
  tables::SyncState state{};
  std::string types{};
  std::string signature{};  ///< a digest of the columns, as the driver describes them
};

inline bool is_claim(const tables::SyncState& state) { return state.run % 2 == 1; }
inline core::Error overtaken() { return core::unavailable("another sync has written it meanwhile"); }

/// Lifetime/threads: the session outlives it
class LoadLog {
 public:
  /// @param table without a name, read() gives the records of all tables
  LoadLog(Session& session, TableName table);

  /// The newest first.
  core::Result<std::vector<LoadRecord>> read();
  /// Without a run if it has none.
  core::Result<tables::SyncState> read_partition(const tables::Partition& partition);
  core::Result<void> write_partition(const tables::Partition& partition, const tables::SyncState& state);
  /// Also the schema.
  core::Result<void> create();
  /// A name that no other run has.
  TableName new_stage() const;
  core::Result<void> drop_stages_except(const std::string& own);

  /// @param record has the run that was surveyed
  /// @return the claim's run, or overtaken()
  core::Result<std::int64_t> claim(LoadRecord record);
  /// @param record has the claim's run
  core::Result<void> complete(LoadRecord record);

 private:
  core::Result<bool> exists();
  LoadLog log_of(const tables::Partition& partition) const;
  core::Result<void> replace(const LoadRecord& record);
  core::Result<void> append(const LoadRecord& record);

  Session& session_;
  const TableName table_, log_;
  const std::string stage_prefix_;
  bool exists_ = false;
};

}  // namespace flexi::connectors::adbc
