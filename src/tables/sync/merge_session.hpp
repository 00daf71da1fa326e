// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tables/sync/merge_dialect.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// The three ports of one connection, and the statements that are the same in every database.
class MergeSession {
 public:
  explicit MergeSession(TableStore& own)
      : store(own), replacing(*own.replacing()), dialect(replacing.merge_dialect()) {}

  core::Result<void> execute(const std::string& sql);
  /// ReplacingStore::defer()
  core::Result<void> defer(const std::string& sql) { return replacing.defer(sql); }
  // `from` is what follows FROM.
  /// The values of these expressions, in one row.
  core::Result<std::vector<std::int64_t>> numbers(const Names& expressions, const std::string& from = {});
  core::Result<std::int64_t> count(const std::string& from);
  core::Result<bool> exists(const std::string& from);
  std::string quoted(const Names& columns, const std::string& prefix = {}) const;
  /// The values of a key that several rows have, if there is one.
  core::Result<std::optional<std::string>> find_repeated_key(const std::string& from, const Key& key);
  /// A server takes a silent client for a frozen one.
  /// @param writer is flushed first, or null
  core::Result<void> keep_alive(TargetTable* writer);
  /// For a pass over the rows that sends nothing.
  core::Result<void> replay(rows::RowSpool& rows, const LoadContext& context, const rows::VisitRows& visit);
  /// TableStore::finish_writes()
  /// @return whether a trigger or constraint has dropped a row since the last call
  core::Result<bool> finish_writes();

  core::Result<SyncState> load_state(const StateRow& row);
  /// Of those among these names that have one.
  core::Result<std::map<std::string, std::string>> load_state_texts(const std::string& table, const Names& names);
  /// Of all tables that share the row's table.
  core::Result<std::vector<SyncState>> load_states(const StateRow& row);
  /// It is deferred.
  /// @param stored the one that it replaces, which has no run if there is none
  core::Result<void> save_state(const StateRow& row, const SyncState& state, const SyncState& stored);

  /// SQL on `t` that selects the partition's rows. Empty: it is the whole table.
  std::string condition_of(const Partition& partition, const TableDefinition& table) const;
  /// What follows FROM for the rows that a survey describes.
  std::string surveyed_rows(const std::string& table, const SyncSurvey& survey) const;

  TableStore& store;
  ReplacingStore& replacing;
  MergeDialect& dialect;

 private:
  std::chrono::steady_clock::time_point kept_alive_at_ = std::chrono::steady_clock::now();
  std::uint64_t dropped_rows_ = 0;
};

Names names_of_key(const Key& key);
/// Either may be empty.
std::string both_conditions(const std::string& one, const std::string& other);
/// What follows FROM for the rows of a table.
/// @param condition SQL on `t`, or empty
std::string own_rows_of(const std::string& table, const std::string& condition);

}  // namespace flexi::tables
