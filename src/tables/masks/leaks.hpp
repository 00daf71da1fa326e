// SPDX-License-Identifier: Apache-2.0
#pragma once

// The ways in which private values get past a table's masks, and their refusals. `sync` and mirrors share them.

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/result.hpp"
#include "rows/schema.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::tables {

/// What the user has decided about the columns of one table.
struct ColumnDecisions {
  /// By name or pattern: whether the mask hides the values. One that keeps them accepts the column.
  std::map<std::string, bool> masks{};
  /// The columns that steps set or remove, each with the member within it, or with nothing for the whole.
  std::set<std::pair<std::string, std::string>> edits{};

  bool hides_any() const;
  bool hides(std::string_view column) const;
  /// Whether it is masked, accepted, or replaced by a step.
  bool covers(std::string_view column) const;
  /// @param value of that column, which need not be JSON
  /// @return invalid_argument if a member within it has the name of a masked column, and a value
  core::Result<void> check_members(const std::string& table, std::string_view column, std::string_view value) const;
};

/// Finds the columns that repeat a masked one throughout the first rows, apart from case.
class TwinColumns {
 public:
  static constexpr std::size_t kComparedRows = 1'000;

  /// @param decisions outlive it
  explicit TwinColumns(const ColumnDecisions& decisions) : decisions_(decisions) {}

  bool needs_rows() const { return rows_ < kComparedRows; }
  /// @param row of the source
  void add(std::span<const runtime::JsonMember> row);
  /// @param is_copied_text whether the destination gets this column, and it could hold text
  core::Result<void> check(const std::string& table,
                           const std::function<bool(const std::string&)>& is_copied_text) const;

 private:
  const ColumnDecisions& decisions_;
  std::size_t rows_ = 0;
  std::map<std::string, std::size_t> filled_;                         ///< rows, by column
  std::map<std::pair<std::string, std::string>, std::size_t> equal_;  ///< rows, by masked and unmasked column
};

/// Also bytes, JSON, and any type that is unknown.
bool could_hold_text(const rows::Column& column);

/// What a masked copy's source has gained since the last run.
struct Addition {
  std::string table{};
  std::string column{};  ///< empty: the whole table

  /// "the new table notes", or "the new column users.phone".
  std::string str() const;
  /// How to mask, leave out or accept it.
  std::string choices() const;
};
/// @param additions at least one
core::Error unaccepted_error(std::span<const Addition> additions);

/// For a step that removes or masks a column which the source lacks.
/// @param lack such as "users does not have"
core::Error missing_column_error(const std::string& column, const std::string& lack);

/// As an expression names it: `$.phone`, or `$."home phone"`.
std::string field_of_column(std::string_view column);

}  // namespace flexi::tables
