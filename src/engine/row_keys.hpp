// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the engine decides by the keys of rows, before a destination writes them.

#include <cstddef>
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

/// Collects keys, and asks a table whether it has any others.
/// Lifetime/threads: one thread
class KeyProbe {
 public:
  explicit KeyProbe(Names key) : reader_(std::move(key)) {}

  void add(rows::Row row);
  /// Once. It is a dry run, so the destination compares the keys as it stores them.
  /// @return false also if the destination cannot tell
  bool covers_table(const SyncJob& job, std::size_t table, const tables::SyncSurvey& survey,
                    const SyncObserver& observer);

 private:
  KeyReader reader_;
  rows::SpoolFile file_;
  rows::RowSpool keys_{file_};
};

}  // namespace flexi::engine
