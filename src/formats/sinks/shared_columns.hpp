// SPDX-License-Identifier: Apache-2.0
#pragma once

// Gives the Parquet files of a table's partitions the same columns and types. DuckDB would otherwise read all with the
// types of the first, and round their numbers.
//
// Format: a file state (file_state.hpp) beside the table's folder, whose records name the files that have its columns.
// Recovery: that state only saves reading the files. After a kill, the next run of any partition completes the change.

#include <memory>

#include "formats/sinks/file_sink.hpp"

namespace flexi::formats {

/// Call its functions in their order.
/// Lifetime/threads: one transaction
class SharedColumns {
 public:
  /// @param partition has TableFiles::open_partitions
  SharedColumns(const TableFiles& partition, tables::LoadContext context);

  /// @return the partition, whose file now begins with the columns of the others; valid while this object is
  core::Result<const TableFiles*> inherit();
  /// After its rows are encoded.
  void add_changes(tables::Comparison& comparison) const;
  /// Before the partition is written. It waits for the runs of other partitions.
  core::Result<void> lock();
  /// After it is published.
  core::Result<void> align();

 private:
  TableFiles partition_;
  const FileEncoding plain_encoding_;
  const tables::LoadContext context_;
  const std::unique_ptr<FileSet> files_;  ///< of all partitions
};

}  // namespace flexi::formats
