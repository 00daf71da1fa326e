// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/table_rule_check.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/mirrors/binary_comparisons.hpp"
#include "apps/flows/mirrors/copied_tables.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "expressions/mask_calls.hpp"
#include "expressions/mask_key.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/database.hpp"
#include "tables/masks/column_patterns.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Reads documents until each field has occurred. An empty collection passes.
Result<void> check_ruled_fields(tables::Database& database, const rows::Schema& collection,
                                steps::TableUse::Names missing) {
  missing.erase("");
  runtime::JsonMembers parser;
  bool has_documents = false;
  const auto note_fields = [&](std::string_view document) {
    has_documents = true;
    if (parser.parse(document))
      for (const auto& field : parser.members()) missing.erase(std::string(field.name));
    return !missing.empty();
  };
  FLEXI_TRY(database.read(collection, {}, note_fields));
  if (missing.empty() || !has_documents) return core::ok();
  return core::invalid_argument("a mask or filter names the field \"" + *missing.begin() + "\", which no document of " +
                                collection.table + " has");
}

Result<void> check_ruled_columns(const rows::Schema& table, const steps::TableUse::Names& named) {
  std::set<std::string> known;
  for (const auto& column : table.columns) known.insert(column.name);
  for (const auto& name : named) {
    const auto* column = table.find(name);
    if (name.empty() || (column && column->generated.empty())) continue;
    const auto subject = "a mask or filter names the column \"" + name + "\", which the table " +
                         tables::display_name(table.schema, table.table);
    if (column) return core::invalid_argument(subject + " generates: use the columns that it is computed from");
    const auto hint = name == "after" ? " (write $.name instead of $.after.name)" : drivers::suggestion(name, known);
    return core::invalid_argument(subject + " does not have" + hint);
  }
  return core::ok();
}

Result<void> check_ruled_comparisons(const rows::Schema& table, const TableRules& rules) {
  for (const auto& step : rules.steps()) {
    const auto ruled_table = expressions::tokenize(step).value()[1].value;
    if (ruled_table != tables::display_name(table.schema, table.table)) continue;
    FLEXI_TRY(refuse_binary_comparisons(table, step, 2));
  }
  return core::ok();
}

/// A mask of every table must find its column, and miss none that is only spelt in another case.
Result<void> check_common_mask(const std::string& masked, const steps::TableUses& uses, const TablesByName& selected) {
  const auto folded = runtime::in_lower_case(masked);
  std::set<std::string> known;
  for (const auto& [name, table] : selected)
    for (const auto& column : table.columns) {
      if (!column.generated.empty()) continue;
      known.insert(column.name);
      if (runtime::in_lower_case(column.name) != folded) continue;
      if (steps::use_of_table(uses, name, table).masked.contains(column.name)) continue;
      return core::invalid_argument("the mask of *." + masked + " does not cover " + table.table + "." + column.name +
                                    ", which is spelt in another case: give that column a mask too");
    }
  if (known.contains(masked)) return core::ok();
  return core::invalid_argument("a mask names the column \"" + masked + "\", which no copied table has" +
                                drivers::suggestion(masked, known));
}

}  // namespace

bool takes_table_rules(const std::string& source_url) {
  const auto from = drivers::Endpoint::parse(source_url);
  const auto* connector = from ? connector_of(from.value()) : nullptr;
  return connector && connector->open_database && connector->reads_changes && connector->reads_changes(from.value()) &&
         from.value().option("events") != "debezium";
}

Result<void> check_table_rules(const TableRules& rules, const std::string& source_url) {
  if (rules.empty()) return core::ok();
  if (std::ranges::any_of(rules.steps(), expressions::uses_mask_key)) {
    FLEXI_TRY(expressions::mask_key());
  }
  FLEXI_TRY(const auto from, drivers::Endpoint::parse(source_url));
  const auto* connector = connector_of(from);
  if (!connector || !connector->open_database) return from.wrong("has no tables to mask or filter");
  FLEXI_TRY(const auto database, connector->open_database(from));
  FLEXI_TRY(const auto definitions, database->tables());
  const auto name_of = [](const rows::Schema& table) { return tables::display_name(table.schema, table.table); };
  std::set<std::string> names;
  for (const auto& table : definitions) names.insert(name_of(table));
  const auto uses = rules.uses();
  for (const auto& [name, use] : uses) {
    if (name == steps::kEveryTable) {
      FLEXI_TRY(const auto selected, read_selected_tables(source_url));
      for (const auto& masked : use.masked) {
        FLEXI_TRY(tables::is_column_pattern(masked) ? core::ok() : check_common_mask(masked, uses, selected));
      }
      continue;
    }
    const auto table = std::ranges::find(definitions, name, name_of);
    if (table == definitions.end())
      return core::invalid_argument("a mask or filter names the table " + name + ", which the source does not have" +
                                    drivers::suggestion(name, names));
    if (table->engine == "mongodb") {
      FLEXI_TRY(check_ruled_fields(*database, *table, use.named));
    } else {
      FLEXI_TRY(check_ruled_columns(*table, use.named));
      FLEXI_TRY(check_ruled_comparisons(*table, rules));
    }
  }
  return core::ok();
}

}  // namespace flexi::apps
