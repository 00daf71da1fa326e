// SPDX-License-Identifier: Apache-2.0
#pragma once

// Format of str(), which is stored in schemas and typed by users: int32, decimal(12,2), list(text), map(text,double),
// struct("a":date,"b":json).

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tables/schema.hpp"

namespace flexi::formats::parquet {

inline constexpr std::string_view kEngine = "parquet";
inline constexpr int kMaxDecimalDigits = 38, kMaxTypeDepth = 16;

/// The positive numbers are DuckDB's.
enum class Kind {
  boolean = 1,
  int8,
  int16,
  int32,
  int64,
  uint8,
  uint16,
  uint32,
  uint64,
  float32,
  float64,
  timestamp,
  date,
  time,
  interval,
  text = 17,
  bytes,
  decimal,
  timestamp_ns = 22,
  list = 24,
  structure,
  map,
  uuid,
  timetz = 30,
  timestamptz,
  null = 36,
  time_ns = 39,
  geometry,
  timestamptz_ns = 42,
  json = -1,
  int96 = -2,  ///< a timestamp, which DuckDB reads as a date and a time
};

struct ColumnType {
  Kind kind = Kind::text;
  int precision = 0, scale = 0;
  std::vector<ColumnType> children{};  ///< the element, the key and the value, or the fields
  std::string name{};                  ///< of a column or field

  /// Of a value in DuckDB's vectors. 0: it is not a number there.
  std::size_t value_bytes() const;
  /// @param hint where it probably is
  /// @return children.size() if there is none
  std::size_t find_field(std::string_view field, std::size_t hint) const;
  std::string str() const;
  tables::Column to_column() const;
  friend bool operator==(const ColumnType&, const ColumnType&) = default;
};

bool is_known(Kind kind);
/// Whether DuckDB keeps this name, unless a sibling differs from it only in case.
inline bool is_storable_name(std::string_view name) { return !name.empty() && name.find('\0') == name.npos; }
/// "total:decimal(12,2),day:date"
/// @return none unless all are types that can be written
std::optional<std::vector<ColumnType>> parse_fields(std::string_view text);
/// @return none if the values must decide
std::optional<ColumnType> declared_type(const tables::Column& column, std::string_view engine);

}  // namespace flexi::formats::parquet
