// SPDX-License-Identifier: Apache-2.0
#pragma once

// SQLite drops a value's subtype when it sorts or stores a row. The columns of subqueries therefore hold values packed
// into text, with collations that order them as SQLite orders the values. Plain strings, blobs and NULL are their own
// packed form.

#include <optional>
#include <string>
#include <string_view>

#include "expressions/document.hpp"

namespace flexi::expressions {

struct PackedValue {
  Value::Kind kind = Value::Kind::string;
  Value::Cell cell = Value::Cell::no;
  bool is_computed = false;  ///< in floating point
  std::string_view text{};   ///< of an array or object, its JSON

  /// @param value not null
  static core::Result<std::string> pack(const Value& value, bool is_computed = false);
  /// Views `bytes`. None: they are a plain string.
  static std::optional<PackedValue> unpack(std::string_view bytes);
};

/// Source: https://sqlite.org/datatype3.html section 7
enum class Collation { binary, nocase, rtrim };

/// Numbers and booleans come before text.
/// @return negative, zero or positive
int compare_packed(std::string_view left, std::string_view right, Collation collation);
/// The same, with texts in the order of sort_texts().
int sort_packed(std::string_view left, std::string_view right, const Document& document);

}  // namespace flexi::expressions
