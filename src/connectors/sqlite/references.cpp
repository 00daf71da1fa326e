// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/references.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "connectors/sqlite/table.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

constexpr const char* kSelectForeignKeyColumns = R"(
SELECT t.name, k."table", k.seq, k."from", k."to" FROM sqlite_schema t, pragma_foreign_key_list(t.name) k
WHERE t.type = 'table' ORDER BY t.name, k.id, k.seq)";

struct DeclaredReference {
  std::string child, parent;
  std::vector<std::string> child_columns{};
  std::vector<std::string> parent_columns{};  ///< empty: its primary key

  /// The keys without a parent, as text.
  std::string select_orphans() const {
    std::string text, matches, is_set;
    for (std::size_t i = 0; i < child_columns.size(); ++i) {
      const auto column = "c." + quoted_name(child_columns[i]);
      text += (i == 0 ? "quote(" : " || ', ' || quote(") + column + ")";
      matches += " AND p." + quoted_name(parent_columns[i]) + " = " + column;
      is_set += " AND " + column + " IS NOT NULL";
    }
    return "SELECT " + text + " FROM main." + quoted_name(child) + " c LEFT JOIN main." + quoted_name(parent) +
           " p ON 1" + matches + " WHERE p." + quoted_name(parent_columns.front()) + " IS NULL" + is_set;
  }
};

Result<std::vector<DeclaredReference>> list_declared_references(Session& session) {
  FLEXI_TRY(auto statement, session.prepare(kSelectForeignKeyColumns));
  for (std::vector<DeclaredReference> keys;;) {
    FLEXI_TRY(const bool has_row, statement.step());
    if (!has_row) return keys;
    const auto& row = statement.row();
    if (row[2].integer == 0) keys.push_back({.child = std::string(row[0].bytes), .parent = std::string(row[1].bytes)});
    keys.back().child_columns.emplace_back(row[3].bytes);
    if (row[4].storage != Value::Class::null) keys.back().parent_columns.emplace_back(row[4].bytes);
  }
}

/// Empty unless one of the columns is the table's rowid. Source: https://sqlite.org/lang_createtable.html#rowid
std::string rowid_among(const Table& table, const std::vector<std::string>& columns) {
  const auto* key = table.key.size() == 1 ? table.find(table.key.front()) : nullptr;
  if (!key || !is_same_name(key->declared, "INTEGER")) return {};
  return std::ranges::any_of(columns, [&](auto& name) { return table.find(name) == key; }) ? key->name : "";
}

}  // namespace

Result<std::vector<tables::Reference>> read_references(Session& session, std::span<const std::string> names) {
  const auto index_of = [names](const std::string& table) -> std::optional<std::size_t> {
    const auto found = std::ranges::find_if(names, [&table](auto& name) { return is_same_name(name, table); });
    return found == names.end() ? std::nullopt : std::optional(static_cast<std::size_t>(found - names.begin()));
  };
  FLEXI_TRY(auto keys, list_declared_references(session));
  std::vector<tables::Reference> references;
  for (auto& key : keys) {
    if (!index_of(key.child) && !index_of(key.parent)) continue;
    FLEXI_TRY(const auto parent, Table::describe(session, key.parent));
    if (key.parent_columns.empty()) key.parent_columns = parent.key;
    // SQLite also stores keys to tables and columns that do not exist.
    const bool is_valid =
        key.parent_columns.size() == key.child_columns.size() &&
        std::ranges::all_of(key.parent_columns, [&](auto& name) { return parent.find(name) != nullptr; });
    if (!is_valid) continue;
    const auto earlier = "temp.flexiconnect_orphans_" + std::to_string(references.size());
    const auto select_new_orphan = key.select_orphans() + " EXCEPT SELECT * FROM " + earlier + " LIMIT 1";
    references.push_back({.name = "(" + quoted_names(key.child_columns) + ") of " + key.child,
                          .child = index_of(key.child),
                          .parent = index_of(key.parent),
                          .select_orphan = select_new_orphan,
                          .prepare = "CREATE TABLE " + earlier + " AS " + key.select_orphans(),
                          .is_enforced = false,
                          .numbered_column = rowid_among(parent, key.parent_columns),
                          .select_unmatched = select_new_orphan});
  }
  return references;
}

}  // namespace flexi::connectors::sqlite
