// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: a value is bound in the storage class that its column keeps, so affinity never changes it. What a column
// cannot keep is refused.

#include <deque>
#include <string>
#include <string_view>

#include "connectors/sqlite/table.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::connectors::sqlite {

class Converter {
 public:
  /// What is known about a row.
  struct Context {
    const tables::Schema* schema = nullptr;
    const runtime::CellOptions* cells = nullptr;  ///< null: strings are not read as numbers, dates or NULL
    bool is_csv_row = false, is_document = false;
  };

  explicit Converter(bool may_round) : may_round_(may_round) {}

  /// Invalidates all earlier values.
  void begin_row(const Context& context);
  /// @return an error that names the column and the value; conflict if the column would change it
  core::Result<Value> convert(const runtime::JsonMember& field, const Column& column);
  std::string_view keep(std::string text) { return texts_.emplace_back(std::move(text)); }

 private:
  core::Result<Value> of_field(const runtime::JsonMember& field, const Column& column);
  core::Result<Value> of_string(std::string_view text, const Column& column, const tables::Column* source);
  core::Result<Value> of_cell(std::string_view text, const Column& column);
  core::Result<Value> of_text(std::string_view text, const Column& column) const;
  core::Result<Value> of_number(std::string_view text, const Column& column) const;
  core::Result<Value> of_extended_json(std::string_view object, const Column& column);

  const bool may_round_;
  Context context_;
  std::deque<std::string> texts_;
  runtime::JsonMembers parser_;
};

}  // namespace flexi::connectors::sqlite
