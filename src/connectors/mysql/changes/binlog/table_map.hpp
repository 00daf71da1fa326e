// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/changes/binlog/wire.hpp"
#include "core/result.hpp"

namespace flexi::connectors::mysql::binlog {

inline constexpr std::uint64_t kBinaryCollation = 63;

/// How a column's values are stored in row events.
struct LoggedColumn {
  enum class Type {
    integer,
    real,
    decimal,
    year,
    bit,
    date,
    time,
    datetime,
    timestamp,
    enumeration,
    set,
    string,
    geometry,
    json
  };

  Type type = Type::integer;
  std::size_t size = 0;  ///< in bytes; from `string` on, of the value's length
  std::size_t precision = 0, scale = 0;
  std::size_t padded_size = 0;  ///< of CHAR and BINARY, whose padding is not logged
  bool is_compressed = false;

  // These need binlog_row_metadata=FULL.
  std::string name{};
  bool is_unsigned = false;
  std::uint64_t collation = kBinaryCollation;
  std::vector<std::string> labels{};
};

struct TableName {
  std::string database, table;
  friend auto operator<=>(const TableName&, const TableName&) = default;
};

/// A table as it was when its rows were logged.
struct TableMap {
  std::vector<LoggedColumn> columns;

  static TableName name_in(std::string_view body);
  static core::Result<TableMap> parse(std::string_view body, Flavor flavor);
};

}  // namespace flexi::connectors::mysql::binlog
