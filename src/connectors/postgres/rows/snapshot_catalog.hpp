// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/rows/row_schema.hpp"

namespace flexi::connectors::postgres {

/// A table, view or query that a run reads.
struct ScannedRelation {
  TableAddress address{};
  std::string query{};
};

struct DescribedRelation {
  char kind = 0;  ///< Table::kind; 0: it is a query
  bool has_children = false;
  std::int64_t pages = 0;  ///< an estimate, with those of its partitions
  RowSchema schema{};
  std::string definition{};  ///< TableScan::definition(), without the query of a view
};

/// Takes two round trips, and locks no table.
/// @return none for a query, and for a table that is missing or has no columns
core::Result<std::vector<std::optional<DescribedRelation>>>
describe_relations(pg::BlockingConnection& connection, std::span<const ScannedRelation> relations);

/// A query for a transaction that has locked what it is about to read. It selects whether the snapshot is older than a
/// migration which may hide rows from it, and the table's bytes if they can be told.
std::string select_migrated(const TableAddress& address, const DescribedRelation& relation);

}  // namespace flexi::connectors::postgres
