// SPDX-License-Identifier: Apache-2.0
// The part of TableMigration that changes the types of columns from another engine.
#include <string>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/migrations/dependent_views.hpp"
#include "connectors/postgres/migrations/enum_types.hpp"
#include "connectors/postgres/migrations/table_migration.hpp"
#include "connectors/postgres/migrations/translation.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

Result<bool> TableMigration::keeps_type(const rows::Column& actual, const rows::Schema& wanted) const {
  const auto* earlier = table_.definition.find(actual.name);
  if (!earlier) return true;
  FLEXI_TRY(const auto former_source, original_of(table_.definition));
  FLEXI_TRY(const auto source, original_of(wanted));
  const auto *former = tables::find_in_any_case(former_source, actual.name),
             *now = tables::find_in_any_case(source, actual.name);
  // Only SQLite's common types change with its values.
  const bool is_declared_alike = former && now ? former->native_type == now->native_type : wanted.engine == "sqlite";
  return is_declared_alike || earlier->type != actual.type;
}

Result<void> TableMigration::convert_column(rows::Column actual, const std::string& type) {
  FLEXI_TRY(const auto source, original_of(table_.definition));
  const auto* original = tables::find_in_any_case(source, actual.name);
  const auto name = quoted_name(actual.name);
  auto value = name;
  if (actual.type == rows::Type::boolean) value += "::integer";
  if (actual.native_type == "real") value += "::text::double precision";  // keeps 0.1 as it was written
  if (actual.native_type == "inet") value = "host(" + name + ")";
  if (actual.type == rows::Type::uuid && original && has_compact_uuids(*original))
    value = "replace(" + name + "::text, '-', '')";
  FLEXI_TRY(drop_objects([&name](auto& kind, auto& object) { return kind.name == "default" && object.name == name; }));
  return alter_type(actual.name, type, value);
}

Result<void> TableMigration::follow_nearest_type(const rows::Column& column, const rows::Column& actual, Rows rows) {
  const auto widest = widest_postgres_type(column);
  const auto* earlier = table_.definition.find(column.name);
  if (actual.native_type == widest || (column.native_type == "boolean" && actual.native_type == "smallint"))
    return core::ok();
  if (actual.type == rows::Type::boolean) return convert_column(actual, column.native_type);
  // Rows that the source no longer has may need more digits.
  const bool may_round = rows == Rows::kept && actual.type == rows::Type::decimal;
  if (!may_round && earlier && earlier->native_type == actual.native_type && actual.type != rows::Type::uuid &&
      actual.native_type != "inet") {
    DependentViews views(session_, table_.name, {&column.name, 1});
    FLEXI_TRY(const auto refusal, views.attempt("ALTER TABLE " + table_.name + " ALTER " + quoted_name(column.name) +
                                                    " TYPE " + column.native_type,
                                                {&column.native_type, 1}));
    if (refusal.empty()) return core::ok();
  }
  return convert_column(actual, widest);
}

Result<void> TableMigration::widen(const std::string& column, const core::Error& refusal) {
  const auto* widest = find_object(table_.definition, kProvisionalKind, quoted_name(column));
  const auto* actual = actual_.find(column);
  if (!widest || !actual || actual->native_type == widest->definition) return refusal;
  const auto type = actual->type == rows::Type::boolean ? "smallint" : widest->definition;
  session_.findings.push_back({"column-widened"_code,
                               "the column " + quoted_name(column) + " of " + table_.name + " is now " + type +
                                   ", because a value does not fit " + actual->native_type});
  FLEXI_TRY(convert_column(*actual, type));
  if (find_cast_enum(table_.definition, column) && style_of(table_).is_whole) {
    // The plan has left out the checks that the enum type implied.
    tables::set_object(table_.definition, {kUnplannedKind, "", ""});
    table_.is_settled = false;
    FLEXI_TRY(registry_.store(table_));
  }
  return create_key();
}

Result<void> TableMigration::admit_label(const std::string& column, const std::string& label,
                                         const core::Error& refusal) {
  const auto* wanted = find_cast_enum(table_.definition, column);
  const auto* actual = actual_.find(column);
  if (!wanted || !actual) return refusal;
  auto type = *wanted;
  type.name = actual->native_type;  // somebody may have renamed it
  FLEXI_TRY(const bool is_added, add_enum_label(session_, type, label));
  return is_added ? core::ok() : widen(column, refusal);
}

}  // namespace flexi::connectors::postgres
