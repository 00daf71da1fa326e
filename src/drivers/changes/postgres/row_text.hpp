// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes a row's JSON from the fields of a binary COPY, which costs the server far less than row_to_json().
//
// Invariant: the text equals that of row_to_json() in the time zone UTC, because ids and checkpoints hold its checksum.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/changes/postgres/binary_cells.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::drivers::changes {

/// Lifetime/threads: one thread
class RowText {
 public:
  /// Also the type of what to_json() has made of any other.
  static constexpr std::uint32_t kJsonType = 114;

  static bool can_print(std::uint32_t type);

  /// @param is_json its own type is json or jsonb
  void add_column(std::string_view name, std::uint32_t type, bool is_json = false);
  /// @param fields each after its length. Those of the columns are removed
  /// @return false: they do not fit the columns
  bool read(std::string_view& fields);
  /// Whether json_nulls() would name a column. It is much quicker than read().
  bool has_json_null(std::string_view fields) const;

  // Of the last row.
  std::string_view text() const { return text_.view(); }
  /// For each column with `is_json`, '1' if it has the JSON value null, and otherwise '0'.
  std::string_view json_nulls() const { return json_nulls_; }

 private:
  enum class Form { json, boolean, number, text, bytes, quoted };
  struct Field {
    std::string label;  ///< the JSON before the value
    PrintCell print = nullptr;
    Form form = Form::json;
    bool is_json = false;
  };

  static Field field_of(std::uint32_t type);
  bool append_value(const Field& field, std::string_view bytes);

  std::vector<Field> fields_;
  bool has_json_ = false;
  std::string json_nulls_;
  runtime::ByteBuffer text_;
};

}  // namespace flexi::drivers::changes
