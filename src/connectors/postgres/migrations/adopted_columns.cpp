// SPDX-License-Identifier: Apache-2.0
// The part of TableMigration that follows another engine's migrations in a table that the application has created.
// A column keeps the application's type until its declaration changes on the source.
#include <algorithm>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/migrations/table_migration.hpp"
#include "connectors/postgres/migrations/translation.hpp"
#include "tables/structure/nearest_type.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;
using rows::Schema;

namespace {

/// @param earlier of the mirror's definition, which has the new name after a rename
const rows::Column* find_original(const Schema& source, const rows::Column& earlier) {
  if (earlier.number == 0) return tables::find_in_any_case(source, earlier.name);
  const auto found = std::ranges::find(source.columns, earlier.number, &rows::Column::number);
  return found == source.columns.end() ? nullptr : &*found;
}

/// Empty: it has none.
std::string default_of(const tables::Structure& structure, const std::string& column) {
  for (const auto& rule : structure.rules)
    if (rule.kind == tables::Rule::Kind::default_value && rule.columns == std::vector{column})
      return tables::written_text(rule.expression);
  return {};
}

void note_chosen_types(Schema& definition) { tables::TableStyle{.has_chosen_types = true}.store(definition); }

}  // namespace

bool follows_declarations(const MirroredTable& table) {
  return table.is_owner && style_of(table).is_adopted && find_object(table.definition, kSourceKind) != nullptr;
}

Result<bool> TableMigration::needs_chosen_type(const rows::Column& column, const Schema& wanted) const {
  const auto *earlier = table_.definition.find(column.name), *actual = actual_.find(column.name);
  if (!earlier) return !actual;
  if (find_object(table_.definition, kProvisionalKind, quoted_name(column.name))) return true;
  if (!actual || earlier->type == column.type) return false;
  FLEXI_TRY(const bool is_kept, keeps_type(*actual, wanted));
  return !is_kept;
}

Result<void> TableMigration::choose_new_types(Schema& wanted) const {
  std::vector<std::string> chosen;
  for (const auto& column : wanted.columns) {
    FLEXI_TRY(const bool is_chosen, needs_chosen_type(column, wanted));
    if (is_chosen) chosen.push_back(column.name);
  }
  if (chosen.empty()) return core::ok();
  note_chosen_types(wanted);
  return choose_nearest_types(wanted, chosen);
}

Result<void> TableMigration::follow_declarations(Schema& wanted) {
  FLEXI_TRY(const auto former_source, original_of(table_.definition));
  FLEXI_TRY(const auto source, original_of(wanted));
  if (former_source == source) return core::ok();
  FLEXI_TRY(refresh());
  const auto former_rules = tables::Structure::of(former_source), rules = tables::Structure::of(source);
  for (const auto& earlier : table_.definition.columns) {
    const auto* former = find_original(former_source, earlier);
    const auto* now = tables::find_in_any_case(source, earlier.name);
    const auto* own = tables::find_in_any_case(actual_, earlier.name);
    if (!former || !own) continue;
    const auto actual = *own;  // an alteration may describe the table again
    const bool is_required = now && rules.has(tables::Rule::Kind::required, now->name);
    if (!is_required && former_rules.has(tables::Rule::Kind::required, former->name)) {
      // PostgreSQL refuses this for a column of the table's key.
      FLEXI_TRY(session_.attempt("ALTER TABLE " + table_.name + " ALTER " + quoted_name(actual.name) +
                                 " DROP NOT NULL"));
    }
    if (now && default_of(rules, now->name) != default_of(former_rules, former->name)) note_chosen_types(wanted);
    if (!now || now->native_type == former->native_type) continue;
    note_chosen_types(wanted);
    FLEXI_TRY(make_room(actual, tables::NearestType::of(source, rules, *now).type));
  }
  return core::ok();
}

Result<void> TableMigration::make_room(const rows::Column& actual, const rows::DataType& needed) {
  const auto held = limited_type_of(actual.native_type);
  const auto covering = held ? rows::covering_type(*held, needed) : std::nullopt;
  if (!covering || postgres_type(*covering) == postgres_type(*held)) return core::ok();
  return alter_type(actual.name, postgres_type(*covering));
}

}  // namespace flexi::connectors::postgres
