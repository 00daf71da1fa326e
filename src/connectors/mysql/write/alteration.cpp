// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/alteration.hpp"

#include <algorithm>

#include "connectors/mysql/write/own_types.hpp"
#include "connectors/mysql/write/row_size.hpp"
#include "rows/engine.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/write/column_names.hpp"

namespace flexi::connectors::mysql {

namespace {

using ColumnChange = tables::Alteration::ColumnChange;

std::string nullability(std::size_t key_size) { return key_size > 0 ? " NOT NULL" : " NULL"; }

/// Without its name.
std::string wide_definition(const rows::Column& column, std::string_view engine, const std::vector<std::string>& key,
                            const ColumnTypes& types) {
  const auto key_size = key_size_for(column.name, key);
  return types.wide_type(column, engine, key_size) + nullability(key_size);
}

/// The source may have corrected its rows before it took that type, but the table still has the old ones.
bool may_refuse_stored_values(const Column& type, const Column& existing, const ColumnChange& change) {
  const bool is_planned_conversion = type.family != existing.family && change.nearest != change.existing->nearest;
  return !is_planned_conversion && !holds_values_of(type, existing);
}

/// The definitions of one alteration's columns, without their names.
class ColumnDefinitions {
 public:
  ColumnDefinitions(const tables::Alteration& alteration, const Table& table, const ColumnTypes& types)
      : alteration_(alteration), table_(table), types_(types) {
    for (const auto& column : table.columns) size_.add(column);
    for (const auto& change : alteration.columns) {
      if (change.existing) size_.remove(table.columns[change.existing->index]);
      size_.add(Column::of("", wide_definition(change.wanted, change.engine, alteration.key, types)));
    }
  }

  /// Once for each change, because the texts share the room in a row.
  std::string take(const ColumnChange& change) {
    const auto key_size = key_size_for(change.wanted.name, alteration_.key);
    // MySQL's own TEXT cannot be a key.
    if (key_size > 0 && runtime::in_lower_case(change.copied_type) == "text")
      return types_.sql_type({.kind = rows::Kind::text}, key_size) + nullability(key_size);
    if (!change.copied_type.empty()) return types_.native_cast(change.copied_type);
    if (change.is_cast) return types_.sql_type(*rows::type_of(change.wanted, ""), key_size) + nullability(key_size);
    if (change.role == ColumnChange::Role::id)
      return wide_definition({.name = change.wanted.name, .native_type = "varchar(255)"}, kEngine, alteration_.key,
                             types_);
    if (change.inferred) return of_inferred(*change.inferred, key_size);
    if (change.nearest) return of_nearest(change, key_size);
    return wide_definition(change.wanted, change.engine, alteration_.key, types_);
  }

 private:
  std::string of_inferred(const tables::InferredColumn& inferred, std::size_t key_size) const {
    auto type = rows::DataType::widest(inferred.type.type);
    if (type.kind == rows::Kind::decimal) {
      type.precision = static_cast<int>(inferred.whole_digits + inferred.scale);
      type.scale = static_cast<int>(inferred.scale);
    }
    return types_.sql_type(type, key_size) + nullability(key_size) + " COMMENT " +
           literal(std::string(kInferredPrefix) + inferred.type.str());
  }

  std::string of_nearest(const ColumnChange& change, std::size_t key_size) {
    auto nearest = *change.nearest;
    const bool is_as_declared = tables::NearestType::declared(change.wanted, change.engine).type == nearest.type;
    auto sql = is_as_declared ? types_.own_type(change.wanted, change.engine, key_size > 0) : "";
    const auto* existing = change.existing ? &table_.columns[change.existing->index] : nullptr;
    if (sql.empty() || (existing && may_refuse_stored_values(column_of_type(sql), *existing, change))) {
      const bool needs_room = nearest.type.length > 0 && key_size == 0;
      if (needs_room && !size_.try_inline(Column::of("", mysql_type(nearest.type, 0)))) nearest.type = nearest.widest;
      sql = mapped_type(stored_type(nearest), existing, key_size);
    }
    sql += nullability(key_size);
    // A mirror's columns have the comments of their sources.
    return alteration_.source ? sql : sql + " COMMENT " + literal(std::string(kCopiedPrefix) + nearest.str());
  }

  /// @param existing its values and comparisons must not change; may be null
  std::string mapped_type(rows::DataType type, const Column* existing, std::size_t key_size) const {
    constexpr int kMaxPrecision = 65, kUsualWholeDigits = 35;
    if (!existing) return types_.sql_type(type, key_size);
    const auto whole_digits = static_cast<int>(existing->length) - static_cast<int>(existing->scale);
    if (existing->family == Family::decimal && whole_digits > kUsualWholeDigits &&
        mysql_type(type, 0) == mysql_type({.kind = rows::Kind::decimal}, 0))
      type = {.kind = rows::Kind::decimal, .precision = kMaxPrecision, .scale = kMaxPrecision - whole_digits};
    if (type.kind == rows::Kind::text && existing->collation.starts_with("utf8mb4"))
      return mysql_type(type, key_size) + " COLLATE " + existing->collation;
    return types_.sql_type(type, key_size);
  }

  const tables::Alteration& alteration_;
  const Table& table_;
  const ColumnTypes& types_;
  RowSize size_;
};

}  // namespace

std::vector<std::string> clauses_of(const tables::Alteration& alteration, const Table& table,
                                    const ColumnTypes& types) {
  std::vector<std::string> clauses;
  const auto* before = alteration.former_source;
  ColumnDefinitions definitions(alteration, table, types);
  for (const auto& change : alteration.columns) {
    const auto name = quoted_name(change.wanted.name), wanted = definitions.take(change);
    if (!change.existing) {
      clauses.push_back("ADD " + name + " " + wanted);
      if (change.role == ColumnChange::Role::id) clauses.push_back("ADD UNIQUE (" + name + ")");
      continue;
    }
    const auto* former = before && !change.nearest && !change.is_cast ? before->find(change.wanted.name) : nullptr;
    if (former && former->number >= 0 && wide_definition(*former, before->engine, before->key, types) == wanted)
      continue;
    const auto& existing = table.columns[change.existing->index];
    clauses.push_back("CHANGE " + quoted_name(existing.name) + " " + name + " " + wanted +
                      (existing.is_auto_increment ? " AUTO_INCREMENT" : ""));
  }
  if (!table.columns.empty() && !alteration.replaces_key) return clauses;

  if (std::ranges::count(table.unique_keys, "PRIMARY", &UniqueKey::name) > 0) clauses.emplace_back("DROP PRIMARY KEY");
  for (const auto& column : table.schema().columns)
    if (std::ranges::count(table.key, column.name) > 0 && !alteration.source->find(column.name))
      clauses.push_back("MODIFY " + quoted_name(column.name) + " " + wide_definition(column, kEngine, {}, types));
  if (!alteration.key.empty()) clauses.push_back("ADD PRIMARY KEY (" + quoted_names(alteration.key) + ")");
  return clauses;
}

core::Result<void> check_parsed_texts(const tables::Alteration& alteration) {
  for (const auto& change : alteration.columns) {
    const auto type = change.nearest ? change.nearest->type.family() : change.wanted.type;
    if (change.parses_texts && (type == rows::Type::boolean || type == rows::Type::timestamptz))
      return core::invalid_argument(
          "MySQL converts no booleans and no times with a zone: drop the table, and load it again");
  }
  return core::ok();
}

std::string column_name_for(std::string_view field) {
  constexpr std::ptrdiff_t kMaxCharacters = 64;
  const auto characters = std::ranges::count_if(field, [](unsigned char c) { return (c & 0xc0) != 0x80; });
  const auto* refused = std::ranges::find_if(field, [](unsigned char c) { return c == 0 || c >= 0xf0; });
  const bool ends_well = !field.empty() && static_cast<unsigned char>(field.back()) > ' ';
  if (characters <= kMaxCharacters && refused == field.end() && ends_well) return std::string(field);
  return tables::shortened_column_name({field.begin(), refused}, field);
}

core::Result<void> check_new_column(std::string_view name, std::size_t index) {
  constexpr std::size_t kMaxColumns = 1'017;
  if (index < kMaxColumns) return core::ok();
  return core::invalid_argument("the field " + quoted_name(name) + " needs a column, but a table has at most 1,017");
}

}  // namespace flexi::connectors::mysql
