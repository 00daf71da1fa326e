// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server sends a question mark for a character that its tables do not map to Unicode, such as a circled digit in sjis.

#include <span>
#include <string>
#include <string_view>

#include "connectors/mysql/catalog.hpp"

namespace flexi::connectors::mysql {

/// To append to a select list: the name of the row's first column with such a character, or NULL. Empty: no column can have one.
std::string select_lossy_column(std::span<const Column> columns);
std::string lossy_text_warning(const std::string& table, std::string_view column);

}  // namespace flexi::connectors::mysql
