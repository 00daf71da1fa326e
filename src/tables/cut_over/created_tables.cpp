// SPDX-License-Identifier: Apache-2.0
#include "tables/cut_over/created_tables.hpp"

#include <map>
#include <string>
#include <vector>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/structure/dialect.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::tables {

namespace {

constexpr std::size_t kSampledFlagRows = 10'000;

bool has_capitals(const std::string& name) { return name != runtime::in_lower_case(name); }

/// The table's name, or else that of its first such column.
void add_name_with_capitals(const Schema& table, std::vector<std::string>& names) {
  const auto name = display_name(table.schema, table.table);
  if (has_capitals(table.table)) return names.push_back(name);
  for (const auto& column : table.columns)
    if (has_capitals(column.name)) return names.push_back(name + "." + column.name);
}

/// Adds the columns from TINYINT whose sampled values are all 0 or 1.
core::Result<void> add_flag_columns(Database& database, const Schema& source, const Schema& mirror,
                                    std::vector<std::string>& names) {
  auto sampled = mirror;
  sampled.columns.clear();
  sampled.key.clear();
  for (const auto& column : source.columns) {
    if (!runtime::in_lower_case(column.native_type).starts_with("tinyint")) continue;
    const auto* own = find_in_any_case(mirror, column.name);
    if (own && own->type == Type::integer) sampled.columns.push_back(*own);
  }
  if (sampled.columns.empty()) return core::ok();

  std::map<std::string, bool> is_flag;
  runtime::JsonMembers parser;
  std::size_t count = 0;
  const auto on_row = [&](std::string_view row) {
    if (!parser.parse(row)) return false;
    for (const auto& cell : parser.members()) {
      auto& flag = is_flag.try_emplace(std::string(cell.name), true).first->second;
      flag &= cell.text == "0" || cell.text == "1";
    }
    return ++count < kSampledFlagRows;
  };
  FLEXI_TRY(database.read_first(sampled, kSampledFlagRows, on_row));
  for (const auto& [column, flag] : is_flag)
    if (flag) names.push_back(display_name(mirror.schema, mirror.table) + "." + column);
  return core::ok();
}

}  // namespace

core::Result<Findings> find_doubts_about_created_tables(const MovedTables& moved) {
  Findings doubts;
  if (moved.size() == 0) return doubts;
  if (!dialect_of(moved.mirror.tables.front().engine).is_strict) return doubts;
  if (dialect_of(moved.source.tables.front().engine).is_strict) return doubts;
  FLEXI_TRY(const auto adopted, moved.adopted_names());
  std::vector<std::string> quoted, flags;
  for (std::size_t i = 0; i < moved.size(); ++i) {
    if (adopted.contains(moved.source.name(i))) continue;
    add_name_with_capitals(moved.mirror.tables[i], quoted);
    FLEXI_TRY(add_flag_columns(moved.mirror.database, moved.source.tables[i], moved.mirror.tables[i], flags));
  }
  if (!quoted.empty())
    doubts.push_back({"names-need-quotes"_code, "PostgreSQL finds these names only in quotes: " + listed(quoted),
                      "unless the application quotes its names, mirror into an empty database with --lower-case"});
  if (!flags.empty())
    doubts.push_back({"flags-as-integers"_code,
                      "these integer columns were TINYINT, and seem to hold only 0 and 1: " + listed(flags),
                      "if the application writes true and false, mirror into an empty database with --cast "
                      "tinyint=boolean, or with --cast TABLE.COLUMN=boolean"});
  return doubts;
}

}  // namespace flexi::tables
