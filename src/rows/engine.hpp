// SPDX-License-Identifier: Apache-2.0
#pragma once

// What Schema::engine and Column::native_type mean. Both are stored, and a destination reads them without the source's
// connector, so each engine is described here, as data. A new source needs no entry if it writes its native types as
// DataType::str().

#include <optional>
#include <span>
#include <string_view>

#include "rows/data_type.hpp"

namespace flexi::rows {

/// A native type that is narrower than its family, or whose parentheses hold a length or a precision.
struct NativeType {
  std::string_view name;  ///< in lower case, without parentheses
  Kind kind = Kind::text;
  std::optional<Kind> unsigned_kind{};
};

struct Engine {
  std::string_view name{};
  std::span<const NativeType> types{};
  bool uses_data_types = false;  ///< its native types are DataType::str()
  /// A column may hold values that its declared type does not, such as a longer text.
  bool has_dynamic_types = false;
  bool may_rewrite_json = false;        ///< some of its servers respell a document that they store
  bool has_documents = false;           ///< its tables are collections
  std::string_view padded_type{};       ///< begins the native types in which trailing spaces mean nothing
  std::string_view text_type = "text";  ///< the native type for text of any length
  /// Its changes come from comparing rows, so they have the time when they were read, and a row's current state.
  bool has_polled_changes = false;
  bool is_format = false;        ///< its schema describes a whole record, even if that is a change event
  bool has_avro_schema = false;  ///< as its first NativeObject
};

/// One that is not listed has Engine::uses_data_types.
const Engine& engine_named(std::string_view name);

/// The type that a source declares for a column. It has no name.
/// @return none for Type::other
std::optional<DataType> type_of(const Column& column, std::string_view engine);

/// Whether its strings may be JSON, which a destination's JSON column then gets as such, and not as a string.
bool may_hold_json_text(const Column& column, const Engine& engine);

}  // namespace flexi::rows
