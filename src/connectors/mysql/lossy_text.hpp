// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server sends a question mark for a character that its tables do not map to Unicode, such as a circled digit in
// sjis.

#include <span>
#include <string>
#include <string_view>

#include "connectors/mysql/catalog.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::mysql {

/// To append to a select list: the name of the row's first column with such a character, or NULL. Empty: no column can
/// have one.
std::string select_lossy_column(std::span<const Column> columns);
/// The same for a query, which is not run. After an error, the connection must not be used again.
/// @param from the query as a derived table
core::Result<std::string> select_lossy_column(Connection& connection, const std::string& from);
core::Diagnostic lossy_text(const std::string& table, std::string_view column);

}  // namespace flexi::connectors::mysql
