// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "formats/avro/row.hpp"
#include "formats/avro/scalar_encoder.hpp"
#include "formats/avro/schema.hpp"

namespace flexi::formats::avro {

/// Converts JSON to Avro's binary encoding. It drops no field and rounds no value. A missing field takes its default,
/// or else null.
/// Lifetime/threads: one thread at a time
class Encoder {
 public:
  /// Appends the row.
  /// @return invalid_argument that names the field; `out` is then unchanged
  core::Result<void> encode(const Schema& schema, const Row& row, std::string& out);
  /// Appends a part of a row, or a default.
  /// @param cells not null: the value, if it is a string, is a CSV cell
  bool encode(const Type& type, const JsonValue& value, Fit fit, const runtime::CellOptions* cells, std::string& out);

 private:
  struct Place {
    Fit fit = Fit::exact;
    int depth = 0;
    const runtime::CellOptions* cells = nullptr;  ///< of a record's members
    tables::Converter* converter = nullptr;  ///< null: the schema follows the cells, instead of declaring their types
  };
  void reset(const JsonValue& value, std::string& out);
  bool put(const Type& type, const JsonValue& value, Place place);
  bool put_union(const Type& type, const JsonValue& value, Place place);
  /// Fails if the value also fits a record after the branch `chosen`, which has as many fields.
  bool check_unambiguous(const Type& type, std::size_t chosen, const JsonValue& value, Place place);
  bool put_items(const Type& type, const JsonValue& value, Place place);
  bool put_record(const Type& type, const JsonValue& value, Place place);
  bool put_field(const Field& field, const JsonValue* value, Place place);
  bool put_cell(const Type& type, const JsonValue& cell, Place place);
  /// @param branch the type itself, or one of its union
  bool put_converted(const Type& type, const Type& branch, const JsonValue& cell, Place place);
  bool mismatch(const Type& type, const JsonValue& value);
  bool fail(std::string_view problem, std::string_view field);
  std::string problem() const;

  std::string* out_ = nullptr;
  std::size_t max_size_ = 0;
  std::int64_t steps_left_ = 0;            ///< bounds the backtracking in nested unions
  std::vector<const JsonValue*> members_;  ///< a stack: the open records' members, in the order of their fields
  // The last failure. Trying a branch is common, so its text is built only at the end.
  const Type* wanted_ = nullptr;
  std::string_view found_;
  std::vector<std::string_view> path_;  ///< the innermost name first
};

}  // namespace flexi::formats::avro
