// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what a field means for a column. A database then stores that value exactly, or refuses it.
//
// Invariant: a conversion is exact, requested by an option, or an error. What differs between databases is in
// ColumnRules.

#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "rows/parsed_schemas.hpp"
#include "rows/row.hpp"
#include "runtime/config/options.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/schema.hpp"
#include "tables/values/nul_option.hpp"

namespace flexi::tables {

/// It does not own its text.
struct Value {
  enum class Kind {
    null,
    boolean,     ///< "true" or "false"
    number,      ///< in JSON's syntax
    non_finite,  ///< "NaN", "Infinity" or "-Infinity"
    text,        ///< a date starts as in ISO 8601
    bytes,
    json,
    identifier,  ///< a message id or a document key, which is stored as it is
  };

  Kind kind = Kind::null;
  std::string_view text{};
};

/// Who checks that a value has its column's type.
enum class Typing {
  client,   ///< the server would guess, so all text is read here
  server,   ///< the server knows further spellings, and refuses the rest
  dynamic,  ///< a column takes anything, so a value keeps the type that its source gave it
};

/// Which strings are NULL, unless the option `empty` decides. Each includes those before it.
enum class NullIf { never, empty_cell, blank_cell, blank_string };
NullIf usual_null_rule(Type type);

/// Infinity, or a date or timestamp before the year 1 or after 9999, as PostgreSQL writes them.
bool is_distant_date(std::string_view text);

struct ColumnRules {
  Type type = Type::other;
  Typing typing = Typing::client;
  NullIf null_if = NullIf::never;
  bool takes_switches = false;  ///< a number that also takes "yes" and "no"
  bool takes_bits = false;      ///< the JSON string "101" is binary, and stays text
  bool is_structured = false;   ///< an array or a record, which the server makes from JSON
  bool is_duration = false, is_money = false;
  bool has_several_dates = false;    ///< an array or a range
  bool takes_distant_dates = false;  ///< with Typing::client; see is_distant_date()
};

/// The option `empty` of a destination.
struct EmptyOption {
  std::string name = "auto";
  void describe(runtime::OptionVisitor& v);
};

/// The option `durations` of a destination.
struct DurationOption {
  std::string unit = "none";

  bool is_set() const { return unit != "none"; }
  void describe(runtime::OptionVisitor& v);
};

/// Lifetime/threads: one thread. Values are valid until the next row or change begins, and while their fields are
class Converter {
 public:
  Converter() = default;
  /// @param cells the destination's, which take precedence over those of a row's source
  Converter(runtime::CellOptions cells, EmptyOption empty, DurationOption durations = {}, NulOption nul = {})
      : own_cells_(cells), cells_(std::move(cells)), empty_(std::move(empty)), durations_(std::move(durations)),
        nul_(std::move(nul)), changes_nul_(nul_.is_set()) {}

  core::Result<void> begin_row(const rows::Row& row);
  /// @param source the definition of the change's table, or null
  void begin_change(const Schema* source);
  /// @return invalid_argument that follows the quoted value, as in runtime::cell_problem()
  core::Result<Value> convert(const runtime::JsonMember& field, const ColumnRules& column);

  std::string_view keep(std::string text) { return texts_.emplace_back(std::move(text)); }
  /// Applies the option `nul` to a converted value.
  Value without_nul(Value value, const ColumnRules& column) { return changes_nul_ ? change_nul(value, column) : value; }
  /// A string, or the JSON that a CSV cell holds.
  Value as_json(std::string_view text);
  const Schema* source() const { return source_; }
  const runtime::CellOptions& cells() const { return cells_; }

 private:
  /// Errors of values whose elements the server would read in its own way.
  core::Result<void> check_elements(std::string_view text, const ColumnRules& column) const;
  core::Result<Value> of_server_string(std::string_view text, const ColumnRules& column);
  Value of_null(std::string_view field, const ColumnRules& column) const;
  bool is_null(std::string_view text, const ColumnRules& column) const;
  const Column* source_column(std::string_view field) { return source_ ? source_->find(field, next_source_) : nullptr; }
  bool is_json_text(const runtime::JsonMember& field);
  core::Result<Value> of_string(const runtime::JsonMember& field, const ColumnRules& column);
  core::Result<Value> of_dynamic_string(const runtime::JsonMember& field, const ColumnRules& column);
  Value of_hex(std::string_view text);
  Value change_nul(Value value, const ColumnRules& column);

  core::Result<Value> read_duration(std::string_view text);
  core::Result<Value> read_amount(std::string_view text);
  core::Result<Value> read(std::string_view text, const ColumnRules& column);
  core::Result<Value> read_number(std::string_view text, const ColumnRules& column);
  core::Result<Value> read_date(std::string_view text, const ColumnRules& column);

  runtime::CellOptions own_cells_, cells_;
  EmptyOption empty_;
  DurationOption durations_;
  NulOption nul_;
  bool changes_nul_ = false;
  std::string cell_format_;  ///< from which `cells_` was completed
  rows::ParsedSchemas schemas_;
  const Schema* source_ = nullptr;
  std::size_t next_source_ = 0;  ///< for Schema::find()
  bool has_cells_ = false, is_change_ = false;
  std::deque<std::string> texts_;
};

}  // namespace flexi::tables
