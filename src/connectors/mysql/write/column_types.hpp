// SPDX-License-Identifier: Apache-2.0
#pragma once

// The columns and tables that `create=yes` makes.
//
// Format: a column whose type is inferred has the comment "flexiconnect: " and InferredType::str(). One that
// has a source's type, outside a mirror, has "flexiconnect: copied " and tables::NearestType::str().

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/mysql/write/session.hpp"
#include "rows/inference.hpp"
#include "tables/structure/nearest_type.hpp"

namespace flexi::connectors::mysql {

inline constexpr std::string_view kInferredPrefix = "flexiconnect: ", kCopiedPrefix = "flexiconnect: copied ";

/// The number of columns in `key`, or 0 if the column is not one of them.
std::size_t key_size_for(const std::string& column, const std::vector<std::string>& key);

std::optional<rows::InferredType> inferred_type_of(const Column& column);
/// None: the column's type is not copied, or the user has changed it.
std::optional<tables::NearestType> nearest_type_of(const Column& column, std::size_t key_size);
/// As tables::TargetColumn::limited_type.
std::optional<rows::DataType> limited_type_of(const Column& column, std::size_t key_size);

/// The nearest type that holds all its values, without a collation.
/// @param key_size from key_size_for()
std::string mysql_type(const rows::DataType& type, std::size_t key_size);
/// A column is never created as time or json for a source's text, because it could not give that text back.
const rows::DataType& stored_type(const tables::NearestType& nearest);

/// What one server can declare.
class ColumnTypes {
 public:
  static core::Result<ColumnTypes> of(WriteSession& session);

  /// mysql_type(), where text gets a collation that tells all texts apart.
  std::string sql_type(const rows::DataType& type, std::size_t key_size) const;
  /// That of a column from MySQL. Empty: it is from another engine, or this server cannot use it.
  std::string own_type(const rows::Column& column, std::string_view engine, bool is_key) const;
  /// For a column without a NearestType: its own type, or else the widest one, except for a decimal.
  std::string wide_type(const rows::Column& column, std::string_view engine, std::size_t key_size) const;
  /// @param cast tables::Cast::type
  std::string native_cast(const std::string& cast) const;

 private:
  std::string binary_collation() const {
    if (!is_mariadb_ && !collations_.contains("utf8mb4_0900_bin")) return " COLLATE utf8mb4_bin";  // before 8.0.17
    return is_mariadb_ ? " COLLATE utf8mb4_nopad_bin" : " COLLATE utf8mb4_0900_bin";
  }

  bool is_mariadb_ = false;
  std::set<std::string> collations_;
};

/// CREATE TABLE, or ALTER TABLE if it has columns.
/// @param clauses of ALTER TABLE; for a new table, each starts with "ADD "
std::string table_statement(const Table& table, const std::vector<std::string>& clauses);

}  // namespace flexi::connectors::mysql
