// SPDX-License-Identifier: Apache-2.0
#pragma once

// The one type system of rows. Every database and file format maps its own types to and from it.
//
// Format of str(), which is stored in schemas and typed by users: int32, decimal(12,2), text(40), list(text),
// map(text,double), struct("a":date,"b":json).

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rows/schema.hpp"

namespace flexi::rows {

inline constexpr int kMaxTypeDepth = 16;

/// The positive numbers are those of the vectors in which Parquet is decoded.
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
  int96 = -2,  ///< a timestamp, which is decoded as a date and a time
};

struct DataType {
  Kind kind = Kind::text;
  int precision = 0, scale = 0;      ///< of a decimal; a precision of 0 is unlimited
  std::size_t length = 0;            ///< the most characters of a text, or bytes; 0: unlimited
  std::vector<DataType> children{};  ///< the element, the key and the value, or the fields
  std::string name{};                ///< of a column or field

  /// The type that holds every value of a family. That of Type::other is text.
  static DataType widest(Type family);
  /// @return none unless the whole text is a type
  static std::optional<DataType> parse(std::string_view text);

  /// Lists, structs and maps are Type::json.
  Type family() const;
  /// Of a value that is stored as one number. 0: it is not.
  std::size_t value_bytes() const;
  /// @param hint where it probably is
  /// @return children.size() if there is none
  std::size_t find_field(std::string_view field, std::size_t hint) const;
  std::string str() const;
  /// For a schema whose engine has Engine::uses_data_types.
  Column to_column() const;
  friend bool operator==(const DataType&, const DataType&) = default;
};

bool is_known(Kind kind);
bool is_integer(Kind kind);
inline bool holds_numbers(Type type) { return type == Type::integer || type == Type::decimal || type == Type::real; }
inline bool holds_dates(Type type) {
  return type == Type::date || type == Type::timestamp || type == Type::timestamptz;
}
/// Both are numbers, or both dates. Any other conversion gives a value another meaning, as from 250 to true.
inline bool are_alike(Type first, Type second) {
  return (holds_numbers(first) && holds_numbers(second)) || (holds_dates(first) && holds_dates(second));
}
/// "total:decimal(12,2),day:date"
/// @return none unless all are types, and the names differ in more than case
std::optional<std::vector<DataType>> parse_fields(std::string_view text);

/// The narrowest type that holds all values of both, with their meaning. It has the name of the first.
/// @return none if there is no such type, as for a number and a text
std::optional<DataType> covering_type(const DataType& first, const DataType& second);
/// The decimal that holds an integer type's values. A decimal stays as it is.
DataType as_decimal(const DataType& number);

}  // namespace flexi::rows
