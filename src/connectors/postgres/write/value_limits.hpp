// SPDX-License-Identifier: Apache-2.0
#pragma once

// PostgreSQL rounds a value to its column without an error, so a mirror would not notice that a type was widened on its
// source.

#include <optional>
#include <set>
#include <vector>

#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {

/// The values that a column, or each element of an array column, stores exactly.
struct ValueLimit {
  enum class Kind { decimal, real, double_precision, seconds, date, label, composite };

  Kind kind = Kind::decimal;
  int scale = 0;  ///< decimal, seconds: the digits after the point
  std::string enum_type{};
  std::set<std::string, std::less<>> labels{};
  bool takes_new_labels = false;     ///< a cast has asked for the enum type
  std::vector<ValueLimit> fields{};  ///< composite: those that have a limit
  std::string name{};                ///< of the column or field
  std::size_t index = 0;             ///< likewise, among those that are not dropped

  /// A malformed number or time fits, because the server refuses it.
  bool fits(std::string_view value) const;
  /// @param cell JSON if the column is an array
  /// @return the first value that does not fit
  std::optional<std::string> find_misfit(std::string_view cell, const Column& column) const;
};

/// By column; most have none.
using ValueLimits = std::map<std::string, ValueLimit>;
core::Result<ValueLimits> read_value_limits(pg::BlockingConnection& connection, std::int64_t table);
/// Its halves. The connection is used for composite types.
pg::BoundStatement value_limits_statement(std::int64_t table);
core::Result<ValueLimits> value_limits_of(pg::BlockingConnection& connection, const pg::Rows& rows);

}  // namespace flexi::connectors::postgres
