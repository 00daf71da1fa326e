// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/created_columns.hpp"

#include <algorithm>
#include <utility>

#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/target_table.hpp"
#include "drivers/endpoint/lasting_error.hpp"

namespace flexi::connectors::sqlite {

using core::Result;
using rows::Type;
using tables::Alteration;

namespace {

constexpr std::string_view kPaddedSuffix = "; padded";
/// Their columns all have numeric affinity.
constexpr Type kNumericTypes[] = {Type::boolean,   Type::integer,     Type::date, Type::time,
                                  Type::timestamp, Type::timestamptz, Type::uuid};

Column inferred_column(const std::string& name, const tables::InferredColumn& inferred) {
  const auto type = inferred.type.type;
  if (type == Type::other) return Column::of(name, "");
  if (type == Type::decimal && !inferred.has_long_numbers) return Column::decimal_auto(name, inferred.scale);
  return Column::like({.name = name, .type = type}, "");
}

/// None: the user has given it another type.
std::optional<tables::InferredColumn> parse_inferred(std::string_view text, const Column& column) {
  const auto type = rows::InferredType::parse(text.substr(0, text.find(kPaddedSuffix)));
  if (!type) return std::nullopt;
  tables::InferredColumn inferred{.type = *type,
                                  .scale = column.auto_scale().value_or(0),
                                  .is_padded = text.ends_with(kPaddedSuffix),
                                  .has_long_numbers = type->type == Type::decimal && !column.auto_scale()};
  if (inferred_column("", inferred).declared != column.declared) return std::nullopt;
  return inferred;
}

Column copied_decimal(const Alteration::ColumnChange& change, const Alteration& alteration, const Column* present,
                      const WriteOptions& options) {
  const auto& name = change.wanted.name;
  const auto type = rows::as_decimal(tables::NearestType::declared(change.wanted, change.engine).type);
  const bool was_decimal = present && present->hint == Type::decimal;
  if (was_decimal && !present->auto_scale()) return Column::of(name, present->declared);
  // Without a fixed scale, a column that becomes text later would lack trailing zeros, and its rows would not be found.
  const bool has_fixed_scale = type.precision > 0;
  const bool finds_rows = std::ranges::count(alteration.key, name) > 0 || (alteration.source && alteration.key.empty());
  if (!was_decimal && (options.numbers == "text" || (finds_rows && !has_fixed_scale)))
    return Column::decimal_text(name);
  if (has_fixed_scale && type.scale == 0) return Column::whole_decimal_auto(name);
  return Column::decimal_auto(name, static_cast<std::size_t>(type.scale));
}

/// @param present null if it is new
Column column_for(const Alteration::ColumnChange& change, const Alteration& alteration, const Column* present,
                  const WriteOptions& options) {
  const auto& source = change.wanted;
  if (!change.copied_type.empty()) return Column::of(source.name, change.copied_type);
  if (change.inferred) return inferred_column(source.name, *change.inferred);
  const bool is_native = change.engine == kEngine;
  if (source.type == Type::decimal && !source.is_array && !is_native)
    return copied_decimal(change, alteration, present, options);
  auto column = Column::like(source, change.engine);
  const bool follows_rows = present && !alteration.source && change.existing->follows_schema;
  // As the key, INTEGER would be the row id, which takes nothing else.
  const bool is_other_key = alteration.key == std::vector{source.name} && source.type != Type::integer;
  const auto is_row_id = [is_other_key](const Column& key) {
    return is_other_key && is_same_name(key.declared, "INTEGER");
  };
  if (follows_rows && !is_native && column.affinity == present->affinity && !is_row_id(*present)) return *present;
  if (is_row_id(column)) column.declared = "INT";
  return column;
}

}  // namespace

Result<tables::TableDefinition> describe_target(Session& session, const std::string& name) {
  FLEXI_TRY(const auto table, Table::describe(session, name));
  FLEXI_TRY(const auto entry, CatalogEntry::load(session, name));
  auto definition = definition_of(table);
  for (auto& column : definition.columns) {
    const auto created = entry.inferred.find(column.name);
    if (created == entry.inferred.end()) continue;
    const auto& own = table.columns[column.index];
    column.inferred = parse_inferred(created->second, own);
    column.follows_schema = created->second.empty() && own.affinity != Affinity::text && own.affinity != Affinity::none;
    if (column.follows_schema && own.affinity == Affinity::numeric && own.hint != Type::decimal)
      column.also_holds.assign(std::begin(kNumericTypes), std::end(kNumericTypes));
    column.is_copied_text = created->second.empty() && own.hint == Type::text;
  }
  return definition;
}

Result<void> alter_target(Session& session, const std::string& name, const Alteration& alteration,
                          const WriteOptions& options) {
  FLEXI_TRY(auto table, Table::describe(session, name));
  FLEXI_TRY(auto entry, CatalogEntry::load(session, name));
  if (!table.exists() || alteration.replaces_key) table.key = alteration.key;
  auto changes = alteration.columns;
  const auto ids = std::stable_partition(changes.begin(), changes.end(), [](auto& change) {
    return change.role != Alteration::ColumnChange::Role::id;
  });
  if (ids != changes.end()) table.key = {ids->wanted.name};
  std::set<std::string> parsed;
  for (const auto& change : changes) {
    auto* present = change.existing ? &table.columns[change.existing->index] : nullptr;
    auto column = column_for(change, alteration, present, options);
    if (present && !is_same_name(present->name, column.name)) column.name = present->name;
    if (!present && table.find(column.name))
      return drivers::lasting_error("SQLite ignores case, so two columns are named " + quoted_name(column.name) +
                                    ": rename one or exclude the table, and restart the mirror");
    auto& inferred = entry.inferred[column.name];
    inferred = change.inferred ? change.inferred->type.str() : "";
    if (change.inferred && change.inferred->is_padded && column.auto_scale()) inferred += kPaddedSuffix;
    if (change.parses_texts) parsed.insert(column.name);
    if (change.is_cast) entry.inferred.erase(column.name);
    if (present) *present = std::move(column);
    else table.columns.push_back(std::move(column));
  }
  FLEXI_TRY(migrate_table(session, table, parsed));
  if (alteration.source) return core::ok();
  return entry.save(session, table.name);
}

}  // namespace flexi::connectors::sqlite
