// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "connectors/postgres/write/mirror.hpp"
#include "connectors/postgres/write/session.hpp"
#include "connectors/postgres/write/statements.hpp"
#include "drivers/changes/postgres/cell_rows.hpp"

namespace flexi::connectors::postgres {

/// The mirror's column for each cell. Empty unless all have the source's names and types, so that COPY can take the
/// source's rows as they are.
std::vector<const Column*> columns_for_cells(const Mirror& mirror, const drivers::changes::CellLayout& layout);
/// Likewise, for a table that takes rows.
std::vector<const Column*> columns_for_cells(const Table& table, const drivers::changes::CellLayout& layout);
/// Makes the transaction fail if they have been altered since they were described, and otherwise keeps them so. The
/// server would read the bytes of an integer as those of a real.
void pin_column_types(WriteSession& session, const std::string& table, Columns columns,
                      const WriteSession::OnError& on_error);

}  // namespace flexi::connectors::postgres
