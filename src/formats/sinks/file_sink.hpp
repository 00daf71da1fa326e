// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: the state is written before the files, and names both the old and the new ones. So after a kill, no file
// looks like somebody else's.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "formats/sinks/encoded_files.hpp"
#include "tables/table_sink.hpp"

namespace flexi::formats {

/// The files of all tables or partitions that a folder has, whichever source they came from.
using ListTableFiles = std::function<core::Result<std::vector<std::unique_ptr<FileSet>>>()>;

/// The files of one table, or of one of its partitions.
struct TableFiles {
  std::string name{};  ///< for messages
  FileEncoding encoding{};
  std::function<std::unique_ptr<FileSet>()> open{};
  std::string cursor{};  ///< with OldRows::kept, the column that tells the versions of a row apart
  /// What a reader of the table's folder would also get: its partitions, or for a partition the table's own files.
  ListTableFiles list_overlapping{};
  ListTableFiles list_partitions{};  ///< of a partition: all that its table has, in the order of their names
  /// Of a partition in Parquet: the files of all partitions (shared_columns.hpp). Otherwise null.
  std::function<std::unique_ptr<FileSet>()> open_partitions{};
};

/// Of rows that take the place of all old ones, and of their columns.
/// @param unchanged how many of them are in files that stay
tables::Comparison comparison_of_files(const tables::SyncSurvey& old, std::int64_t rows, std::int64_t unchanged,
                                       const tables::Names& columns);

enum class OldRows {
  replaced,
  kept,  ///< each table is a folder without a template, whose encoding passes can_read_back()
};

/// The files of a group are all written before any is published.
/// @param list_tables null: the destination holds one table
std::unique_ptr<tables::TableSink> make_file_sink(std::vector<TableFiles> tables, ListTableFiles list_tables,
                                                  OldRows old_rows = OldRows::replaced);

}  // namespace flexi::formats
