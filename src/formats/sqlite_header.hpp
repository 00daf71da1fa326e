// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace flexi::formats {

/// The first bytes of a database file. Source: https://sqlite.org/fileformat.html section 1.3
inline constexpr std::string_view kSqliteHeader{"SQLite format 3\0", 16};
inline constexpr const char* kIsSqliteDatabase =
    "is an SQLite database, not a file of records: write sqlite:PATH?table=NAME";

}  // namespace flexi::formats
