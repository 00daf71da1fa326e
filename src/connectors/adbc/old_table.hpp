// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "connectors/adbc/load_log.hpp"
#include "tables/table_sink.hpp"

namespace flexi::connectors::adbc {

/// A table before a load.
struct OldTable {
  tables::SyncSurvey survey{};
  tables::PartitionStates states{};  ///< without a partition, only that of the table
  LoadColumns columns{};
  bool is_altered = false;  ///< by somebody else, so it is replaced

  /// @return conflict unless a load has created it
  static core::Result<OldTable> of(Session& session, LoadLog& log, const TableName& name,
                                   const tables::Partition& partition);
};

/// SQL that selects the partition's rows, or all.
/// @param row what precedes the name of a column
std::string partition_condition(const tables::Partition& partition, const LoadColumns& columns, const Vendor& vendor,
                                const std::string& row = {});
core::Result<std::int64_t> count_partition(Session& session, const TableName& table, const LoadColumns& columns,
                                           const tables::Partition& partition);

/// LoadRecord::signature of an existing table.
core::Result<std::string> signature_of(Session& session, const TableName& name);

}  // namespace flexi::connectors::adbc
