// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "connectors/sqlite/session.hpp"
#include "tables/schema.hpp"

namespace flexi::connectors::sqlite {

inline constexpr const char* kEngine = "sqlite";

/// Source: https://sqlite.org/datatype3.html section 3. INTEGER stores values as NUMERIC does.
enum class Affinity { none, text, numeric, real };

struct Column {
  std::string name, declared;
  Affinity affinity = Affinity::none;
  tables::Type hint = tables::Type::other;  ///< what the declared type suggests; the values may be anything
  bool is_required = false, is_generated = false;

  static Column of(std::string name, std::string declared);
  /// With a type that stores the source's values exactly.
  static Column like(const tables::Column& source, std::string_view engine);
};

struct Table {
  std::string name;
  std::vector<Column> columns{};
  std::vector<std::string> key{};
  std::string sql{};  ///< as SQLite stores it; empty: there is no such table or view

  static core::Result<Table> describe(Session& session, const std::string& name);
  bool exists() const { return !sql.empty(); }
  const Column* find(std::string_view column) const;
  /// A space or hyphen also matches an underscore.
  const Column* find_similar(std::string_view field) const;
};

/// Without views, virtual tables and those of SQLite itself.
core::Result<std::vector<std::string>> list_tables(Session& session);
core::Result<bool> has_rows(Session& session, const std::string& table, const std::string& condition = "1");

}  // namespace flexi::connectors::sqlite
