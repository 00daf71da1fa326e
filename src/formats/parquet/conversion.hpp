// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which JSON values a type takes, and as what.

#include <optional>
#include <string>
#include <string_view>

#include "formats/parquet/column_type.hpp"
#include "formats/parquet/json_tokens.hpp"
#include "formats/parquet/numbers.hpp"

namespace flexi::formats::parquet {

/// DuckDB flips this bit of a UUID, so that it sorts as a signed number.
inline constexpr __uint128_t kUuidSignBit = __uint128_t{1} << 127;

enum class Conversion {
  exact,
  requested,  ///< numbers may be rounded to float and double, and anything may become text
};
bool fits(const ColumnType& type, const Token& value, Conversion conversion);

/// For a type that has value_bytes(). @return none if the value does not fit
std::optional<Wide> bits_of(const ColumnType& type, const Token& value);
/// For text, bytes and JSON. @param value fits the type @return a view of the value or of the buffer
std::string_view stored_bytes(Kind kind, const Token& value, std::string& buffer);
/// A member's name as the key of a map.
Token key_token(const ColumnType& key, std::string_view name);

}  // namespace flexi::formats::parquet
