// SPDX-License-Identifier: Apache-2.0
#pragma once

// The tables of the connection's database, from information_schema.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/address.hpp"
#include "rows/schema.hpp"

namespace flexi::connectors::mysql {

/// Schema::engine, also of MariaDB.
inline constexpr const char* kEngine = "mysql";

/// Types whose values are converted alike. `bytes` includes geometry, and `text` includes ENUM and SET.
enum class Family { integer, decimal, float32, float64, bit, text, bytes, date, time, datetime, timestamp, json };

struct Column {
  std::string name{};
  std::string declared{};   ///< "decimal(10,2) unsigned"; "json" also for MariaDB's alias
  std::string data_type{};  ///< "decimal"
  Family family = Family::text;
  unsigned length = 0, scale = 0;  ///< the numbers in parentheses; 0: there is none
  bool is_unsigned = false;
  std::string charset{}, collation{}, comment{};
  bool is_required = false, is_generated = false, is_auto_increment = false;
  bool zero_is_null = false;  ///< see ZeroDates

  static Column of(std::string name, std::string declared);
  /// TINYINT(1) can hold 2, so only BIT(1) is a boolean. BIGINT UNSIGNED is a decimal. TIME can be negative or 838
  /// hours, so it is `other`.
  rows::Type type() const;
  friend bool operator==(const Column&, const Column&) = default;
};

struct UniqueKey {
  std::string name;
  std::vector<std::string> columns{};
  bool is_partial = false;  ///< it has a prefix or an expression
  friend bool operator==(const UniqueKey&, const UniqueKey&) = default;
};

struct Table {
  std::string name{};
  std::string storage_engine{};  ///< "InnoDB"; empty: a view or query
  std::uint64_t estimated_rows = 0;
  std::vector<Column> columns{};  ///< in their order, with generated and invisible ones
  std::vector<UniqueKey> unique_keys{};
  std::vector<std::string> key{};  ///< the primary key, or else the first unique one on NOT NULL columns

  /// For each column, whether it is NULL in a row that is inserted without it. Empty unless it was described.
  std::vector<bool> is_null_if_absent{};
  /// The positions of the NOT NULL columns without a default. Likewise.
  std::vector<std::size_t> columns_without_default{};

  /// Ignores case, as the server does. Null: there is none.
  const Column* find(std::string_view column) const;

  /// Whether exactly these whole columns are a unique key.
  bool is_unique(const std::vector<std::string>& names) const;
  /// Generated columns are ordinary ones in it, because their values are copied.
  rows::Schema schema(std::string origin = {}) const;
};

/// The option `zero_dates` of a source.
struct ZeroDates {
  std::string policy = "keep";

  void describe(runtime::OptionVisitor& v);
  void apply(Table& table) const;
  /// A result of SHOW CREATE TABLE, without the defaults that would be read as NULL.
  std::string applied_to(const std::string& statement) const;
};

/// Without views.
core::Result<std::vector<std::string>> table_names(Connection& connection);
/// drivers::suggestion() for a missing table.
std::string suggest_table(Connection& connection, const std::string& name);
/// @return not_found if there is no such table or view
core::Result<Table> describe_table(Connection& connection, const std::string& name);
/// One for each name; without columns if it does not exist.
core::Result<std::vector<Table>> describe_tables(Connection& connection, std::span<const std::string> names);
/// As tables::Database::identity().
core::Result<std::string> database_identity(Connection& connection);

}  // namespace flexi::connectors::mysql
