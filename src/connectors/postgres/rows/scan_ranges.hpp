// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "connectors/postgres/table.hpp"
#include "tables/table_source.hpp"

namespace flexi::connectors::postgres {

/// Conditions that divide a table by its pages, so that it needs no key. Empty: it is small, or such a condition would
/// scan all of it.
core::Result<std::vector<std::string>> page_ranges(pg::BlockingConnection& connection, const TableAddress& address);
/// Likewise for the rows of a cursor. If an index finds them, the ranges are of the cursor's values.
core::Result<std::vector<std::string>> cursor_ranges(pg::BlockingConnection& connection, const TableAddress& address,
                                                     const tables::CursorBound& cursor);

}  // namespace flexi::connectors::postgres
