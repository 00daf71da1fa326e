// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/write/column_types.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::mysql {

/// For table_statement(). Empty: the table stays as it is.
std::vector<std::string> clauses_of(const tables::Alteration& alteration, const Table& table, const ColumnTypes& types);
/// As in tables::TableStore.
core::Result<void> check_new_column(std::string_view name, std::size_t index);

}  // namespace flexi::connectors::mysql
