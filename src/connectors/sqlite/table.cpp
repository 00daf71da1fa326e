// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/table.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

using rows::Type;

namespace {

/// The first name of each type is the one that we declare. "TEXT" in a name keeps SQLite from converting the values.
constexpr std::pair<std::string_view, Type> kDeclaredTypes[] = {
    {"BOOLEAN", Type::boolean},
    {"INTEGER", Type::integer},
    {"DECIMAL_TEXT", Type::decimal},
    {"REAL", Type::real},
    {"TEXT", Type::text},
    {"TEXT", Type::other},
    {"BLOB", Type::bytes},
    {"DATE", Type::date},
    {"TIME", Type::time},
    {"TIMESTAMP", Type::timestamp},
    {"TIMESTAMPTZ", Type::timestamptz},
    {"UUID", Type::uuid},
    {"JSON_TEXT", Type::json},
    {"BOOL", Type::boolean},
    {"DECIMAL", Type::decimal},
    {"DECIMAL_AUTO", Type::decimal},
    {"DECIMAL_REAL", Type::decimal},
    {"NUMERIC", Type::decimal},
    {"DATETIME", Type::timestamp},
    {"INT", Type::integer},
    {"BIGINT", Type::integer},
    {"SMALLINT", Type::integer},
    {"TINYINT", Type::integer}};

constexpr std::string_view kAutoPrefix = "DECIMAL_REAL(", kWholeAutoType = "DECIMAL_AUTO";

Affinity affinity_of(std::string_view declared) {
  const auto has = [type = runtime::in_lower_case(declared)](const char* part) { return type.contains(part); };
  if (has("int")) return Affinity::numeric;
  if (has("char") || has("clob") || has("text")) return Affinity::text;
  if (has("blob") || declared.empty()) return Affinity::none;
  return has("real") || has("floa") || has("doub") ? Affinity::real : Affinity::numeric;
}

/// Like "NUMERIC(10, 2)". A type that was declared in quotes can be any text.
bool is_plain_type(std::string_view declared) {
  const auto type = runtime::in_lower_case(declared);
  const auto end = type.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_ ");
  return end == type.npos ||
         (type[end] == '(' && type.back() == ')' && type.find_first_not_of("0123456789, ", end + 1) == type.size() - 1);
}

}  // namespace

Column Column::of(std::string name, std::string declared) {
  const auto affinity = affinity_of(declared);
  const auto base = runtime::trimmed(std::string_view(declared).substr(0, declared.find('(')));
  const auto* known =
      std::ranges::find_if(kDeclaredTypes, [base](auto& entry) { return is_same_name(entry.first, base); });
  auto hint = affinity == Affinity::text ? Type::text : affinity == Affinity::real ? Type::real : Type::other;
  if (known != std::end(kDeclaredTypes)) hint = known->second;
  return {.name = std::move(name), .declared = std::move(declared), .affinity = affinity, .hint = hint};
}

Column Column::like(const rows::Column& source, std::string_view engine) {
  if (engine == kEngine) return of(source.name, is_plain_type(source.native_type) ? source.native_type : "");
  const auto type = source.is_array ? Type::json : source.type;
  return of(source.name, std::string(std::ranges::find_if(kDeclaredTypes, [type](auto& entry) {
                                       return entry.second == type;
                                     })->first));
}

Column Column::decimal_auto(std::string name, std::size_t scale) {
  return of(std::move(name), std::string(kAutoPrefix) + std::to_string(scale) + ")");
}

Column Column::whole_decimal_auto(std::string name) { return of(std::move(name), std::string(kWholeAutoType)); }

std::optional<std::size_t> Column::auto_scale() const {
  constexpr std::size_t kMaxScale = 1'000;
  if (declared == kWholeAutoType) return 0;
  if (!declared.starts_with(kAutoPrefix)) return std::nullopt;
  return std::min<std::size_t>(std::strtoul(declared.c_str() + kAutoPrefix.size(), nullptr, 10), kMaxScale);
}

Result<Table> Table::describe(Session& session, const std::string& name) {
  const auto named = text_value(name);
  FLEXI_TRY(auto entry,
            session.prepare(
                "SELECT name, sql FROM sqlite_schema WHERE type IN ('table', 'view') AND name = ?1 COLLATE NOCASE",
                {named}));
  FLEXI_TRY(const bool found, entry.step());
  if (!found) return Table{.name = name};
  Table table{.name = std::string(entry.row()[0].bytes), .sql = std::string(entry.row()[1].bytes)};
  FLEXI_TRY(table.key, session.texts("SELECT name FROM pragma_table_info(?1) WHERE pk > 0 ORDER BY pk", {named}));
  FLEXI_TRY(const auto is_strict, session.run("SELECT strict FROM pragma_table_list(?1)", {named}));
  FLEXI_TRY(auto list, session.prepare("SELECT name, type, \"notnull\", hidden, dflt_value IS NOT NULL "
                                       "FROM pragma_table_xinfo(?1) WHERE hidden <> 1",
                                       {named}));
  for (;;) {
    FLEXI_TRY(const bool more, list.step());
    if (!more) return table;
    const auto& row = list.row();
    const auto declared = is_strict && is_same_name(row[1].bytes, "ANY") ? "" : row[1].bytes;
    auto& column = table.columns.emplace_back(Column::of(std::string(row[0].bytes), std::string(declared)));
    column.is_required = row[2].integer != 0;
    column.is_generated = row[3].integer != 0;
    column.has_default = row[4].integer != 0;
  }
}

const Column* Table::find(std::string_view column) const {
  for (const auto& candidate : columns)
    if (is_same_name(candidate.name, column)) return &candidate;
  return nullptr;
}

Result<std::vector<std::string>> list_tables(Session& session) {
  return session.texts("SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT GLOB "
                       "'sqlite_*' ORDER BY name");
}

Result<bool> has_rows(Session& session, const std::string& table, const std::string& condition) {
  FLEXI_TRY(const auto found, session.run("SELECT 1 FROM " + quoted_name(table) + " WHERE " + condition + " LIMIT 1"));
  return found != 0;
}

}  // namespace flexi::connectors::sqlite
