// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the engine decides by the keys of rows, before a destination writes them.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "engine/sync.hpp"
#include "rows/row_parser.hpp"
#include "rows/row_spool.hpp"

namespace flexi::engine {

/// Lifetime/threads: one thread
class KeyReader {
 public:
  explicit KeyReader(Names key) : key_(std::move(key)) {}

  const Names& key() const { return key_; }
  /// A JSON object with only the key's fields. Empty: one of them has no value.
  std::string read(const rows::Row& row);

 private:
  const Names key_;
  rows::RowParser parser_;
};

/// Collects some fields of rows, and compares them with a table. That is a dry run, so the destination compares them as
/// it stores them. It answers one question, and with false if the destination cannot tell.
/// Lifetime/threads: one thread
class KeyProbe {
 public:
  explicit KeyProbe(Names key) : reader_(std::move(key)) {}

  void add(rows::Row row);
  core::Result<void> add_all(const rows::RowSpool& rows);
  /// How many of the keys the table has. None: the destination cannot tell.
  std::optional<std::int64_t> count_stored(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                                           const SyncObserver& observer);
  /// After count_stored() has found some, as the table has them.
  rows::RowSpool& keys() { return keys_; }
  /// Whether the table has no other keys.
  bool covers_table(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                    const SyncObserver& observer);
  /// Whether each row that the last run's key matches has the same values in the other fields.
  bool agrees_with_table(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                         const SyncObserver& observer);

 private:
  /// @param key of the table
  std::optional<TableRun> compare(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                                  const Names& key, const SyncObserver& observer);

  KeyReader reader_;
  rows::SpoolFile file_;
  rows::RowSpool keys_{file_};
  bool has_lost_keys_ = false;
};

}  // namespace flexi::engine
