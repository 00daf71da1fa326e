// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/changes/row_values.hpp"
#include "connectors/postgres/table.hpp"
#include "rows/schema.hpp"

namespace flexi::connectors::postgres {

/// The columns of the table, view or query that a source reads.
class RowSchema {
 public:
  /// Call it in the transaction that reads the rows, whose lock then keeps the columns as they are.
  /// @param from SQL for the rows
  /// @param address names no table for a query
  core::Result<void> refresh(pg::BlockingConnection& connection, const std::string& from, const TableAddress& address);

  // The halves of refresh(), so that the queries for many tables can share a round trip.
  /// For the columns of `SELECT *`.
  static std::vector<pg::BoundStatement> queries(const std::vector<pg::ResultColumn>& described,
                                                 const TableAddress& address);
  core::Result<void> read(std::vector<pg::ResultColumn> described, std::span<const pg::Rows> answers,
                          const TableAddress& address);

  /// Leaves out these columns, and a key that has one of them.
  void omit(std::span<const std::string> names);

  const std::vector<pg::ResultColumn>& described() const { return described_; }
  /// Its key is unique and never NULL.
  const rows::Schema& schema() const { return schema_; }
  const std::vector<ValueType>& value_types() const { return value_types_; }
  /// Of a domain, that of its base type.
  std::uint32_t type_oid(std::size_t column) const { return static_cast<std::uint32_t>(described_.at(column).type); }
  /// The columns of the types json and jsonb.
  const std::vector<std::size_t>& json_columns() const { return json_columns_; }
  /// Origin::schema.
  /// @param json_nulls for each of json_columns(), '1' if the row has the JSON value null there
  /// @return valid until the next call
  std::string_view text(std::string_view json_nulls);

 private:
  core::Result<void> read_types(const pg::Rows& types, const TableAddress& address);
  void read_key(const pg::Rows& rows);

  std::vector<pg::ResultColumn> described_;
  rows::Schema schema_;
  std::vector<ValueType> value_types_;
  std::vector<std::size_t> json_columns_;
  std::string text_, last_nulls_, text_with_nulls_;
};

}  // namespace flexi::connectors::postgres
