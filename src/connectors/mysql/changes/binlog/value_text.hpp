// SPDX-License-Identifier: Apache-2.0
#pragma once

// Logged values as a SELECT returns them in UTC, so that snapshots and changes share one conversion to JSON.

#include <cstdint>
#include <string>
#include <string_view>

#include "connectors/mysql/changes/binlog/table_map.hpp"

namespace flexi::connectors::mysql::binlog {

/// Text keeps the column's character set, a BIT is a number, and a FLOAT has the digits of a DOUBLE.
/// @return false: the value is damaged
bool append_value_text(std::string& out, const LoggedColumn& column, std::string_view stored);

/// In bytes. 0: there is no such type.
std::size_t decimal_size(std::size_t precision, std::size_t scale);
bool append_decimal(std::string& out, std::string_view stored, std::size_t precision, std::size_t scale);
bool append_double(std::string& out, double number);
/// @param packed the server's bit fields, above 24 bits of microseconds
void append_packed_time(std::string& out, std::int64_t packed, LoggedColumn::Type type, std::size_t scale);

}  // namespace flexi::connectors::mysql::binlog
