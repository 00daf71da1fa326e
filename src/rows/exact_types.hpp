// SPDX-License-Identifier: Apache-2.0
#pragma once

// The types of a destination that chooses each once, for all its rows: Parquet, and the databases behind ADBC.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rows/data_type.hpp"

namespace flexi::rows {

inline constexpr int kMaxDecimalDigits = 38;

/// Whether DuckDB keeps this name, unless a sibling differs from it only in case.
inline bool is_storable_name(std::string_view name) { return !name.empty() && !name.contains('\0'); }
/// False: a decimal has too many digits.
bool can_store(const DataType& type);
/// For parse_fields(). Empty: there are none.
std::string fields_text(std::vector<DataType> fields);
/// As parse_fields().
/// @return none unless all can be stored
std::optional<std::vector<DataType>> parse_storable_fields(std::string_view text);
/// A text or bytes may have a length.
/// @return none if the values must decide
std::optional<DataType> storable_type(const Column& column, std::string_view engine);

}  // namespace flexi::rows
