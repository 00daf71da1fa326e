// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/translation.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/migrations/case_conversions.hpp"
#include "connectors/postgres/migrations/enum_types.hpp"
#include "connectors/postgres/migrations/table_objects.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/structure/nearest_type.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;
using rows::Schema;
using tables::Rule;

namespace {

constexpr std::size_t kMaxIdentifierBytes = 63;

Result<void> check_name_lengths(const Schema& source, const std::string& table) {
  if (table.size() > kMaxIdentifierBytes)
    return drivers::lasting_error("the name of the table " + table +
                                  " is longer than 63 bytes: exclude it, and use --restart");
  for (const auto& column : source.columns)
    if (column.name.size() > kMaxIdentifierBytes)
      return drivers::lasting_error("the name of the column " + column.name +
                                    " is longer than 63 bytes: rename it or exclude " + table + ", and use --restart");
  return core::ok();
}

void keep_only_key(Schema& definition, const std::string& table) {
  constexpr std::array kKept{"id", "schema", "extension", "enum", "type", "composite"};
  auto& objects = definition.objects;
  std::erase_if(objects, [&](auto& object) {
    return definition.engine != "postgresql" || std::ranges::count(kKept, object.kind) == 0;
  });
  const auto stem = table.size() + 5 <= kMaxIdentifierBytes ? table : std::to_string(runtime::murmur64(table));
  for (const auto& column : definition.key) objects.push_back({"not_null", quoted_name(column), ""});
  if (!definition.key.empty())
    objects.push_back({"primary_key", quoted_name(stem + "_pkey"),
                       "PRIMARY KEY (" + quoted_names(definition.key) + ")"});
}

/// Django declares these types in PostgreSQL, and its queries depend on them.
std::string django_type(const tables::Structure& structure, const rows::Column& column) {
  if (column.type == rows::Type::timestamp) return "timestamp with time zone";
  if (column.type == rows::Type::json || structure.has(Rule::Kind::holds_json, column.name)) return "jsonb";
  if (column.type != rows::Type::text) return {};
  if (has_compact_uuids(column)) return "uuid";
  return runtime::in_lower_case(column.native_type).starts_with("char(39)") ? "inet" : "";
}

/// Empty: it gets the widest type of its family.
std::string provisional_type(const Schema& source, const tables::Structure& structure, const rows::Column& column,
                             const tables::TableStyle& style) {
  if (!style.is_whole && !style.has_nearest_types) return {};
  if (style.is_whole && tables::object_text(source, tables::kFrameworkKind) == "django")
    if (auto type = django_type(structure, column); !type.empty()) return type;
  const auto nearest = tables::NearestType::of(source, structure, column);
  if (nearest.type.kind == rows::Kind::float32 && !style.has_nearest_types) return {};
  const auto type = postgres_type(nearest.type);
  return type == widest_postgres_type(column) ? "" : type;
}

Result<void> choose_types(Schema& definition, const Schema& source, const tables::TableStyle& style) {
  FLEXI_TRY(const auto casts, tables::Cast::parse(style.cast));
  const bool is_translated = style.is_whole || style.has_nearest_types;
  const auto structure = is_translated ? tables::Structure::of(source) : tables::Structure();
  for (std::size_t i = 0; i < source.columns.size(); ++i) {
    const auto& original = source.columns[i];
    auto& type = definition.columns[i].native_type;
    const auto name = quoted_name(definition.columns[i].name);
    if (source.engine != "postgresql") type = widest_postgres_type(original);
    const auto nearest = source.engine == "postgresql" ? "" : provisional_type(source, structure, original, style);
    if (const auto named = tables::EnumCast::of(casts, source, original)) {
      FLEXI_TRY(const auto object, cast_enum_object(*named, source));
      const auto schema = quoted_name(named->schema);
      definition.objects.push_back({"schema", schema, "CREATE SCHEMA " + schema});
      definition.objects.push_back(object);
      if (!style.is_adopted) definition.objects.push_back({kProvisionalKind, name, "text"});
      type = object.name;
    } else if (const auto cast = tables::cast_type(casts, source, original); !cast.empty()) {
      type = postgres_cast_type(cast);
      if (runtime::in_lower_case(cast) == "citext")
        definition.objects.push_back({"extension", "citext", kCreateCitext});
    } else if (!nearest.empty()) {
      definition.objects.push_back({kProvisionalKind, name, type});
      type = nearest;
    }
    if (style.is_whole && structure.has(Rule::Kind::required, original.name) &&
        !structure.has(Rule::Kind::computed, original.name))
      definition.objects.push_back({"not_null", name, ""});
  }
  return core::ok();
}

/// None: it has no such form. The name of an index is not quoted.
std::optional<rows::NativeObject> native_form(const tables::TablePlan::Object& object) {
  const auto& [kind, name, sql] = object;
  switch (kind) {
    case Rule::Kind::default_value: return {{"default", quoted_name(name), sql}};
    case Rule::Kind::identity: return {{"identity", quoted_name(name), "BY DEFAULT AS IDENTITY"}};
    case Rule::Kind::on_update:
      return {{"on_update", quoted_name(tables::bounded_name(name + "_on_update")), quoted_literal(name)}};
    case Rule::Kind::comment:
      if (name.empty()) return {{"table_comment", "", sql}};
      return {{"comment", quoted_name(name), sql}};
    case Rule::Kind::check: return {{"check", quoted_name(name), sql}};
    case Rule::Kind::foreign_key: return {{"foreign_key", quoted_name(name), sql}};
    case Rule::Kind::index: return {{"index", name, sql}};
    case Rule::Kind::unique:
      // A framework's later migrations drop it as a constraint.
      if (sql.rfind('(') == 0 && sql.ends_with("\")") && !sql.contains(" DESC"))
        return {{"unique", quoted_name(name), "UNIQUE " + sql}};
      return {{"unique_index", name, sql}};
    default: return std::nullopt;
  }
}

/// Those of an earlier plan must not pass for equivalents of what the new one omits.
Schema without_own_rules(Schema actual, const Schema& definition) {
  std::erase_if(actual.objects, [&definition](auto& object) {
    return is_planned(object) && find_object(definition, object.kind, object.name);
  });
  return actual;
}

}  // namespace

Result<Schema> translate(const Schema& source, const std::pair<std::string, std::string>& name, bool is_renamed,
                         const tables::TableStyle& style) {
  const bool is_native = source.engine == "postgresql";
  FLEXI_TRY(check_name_lengths(source, name.second));
  auto definition = source;
  style.apply_case(definition);
  if (!is_native || is_renamed) keep_only_key(definition, name.second);
  FLEXI_TRY(choose_types(definition, source, style));
  std::erase_if(definition.columns, [is_native](auto& column) { return !is_native && !column.generated.empty(); });
  style.store(definition);
  if (style.is_whole) definition.objects.push_back({kUnplannedKind, "", ""});
  if (!is_native && source.document.empty()) definition.objects.push_back({kSourceKind, "", source.str()});
  const auto schema = quoted_name(name.first);
  definition.objects.insert(definition.objects.begin(),
                            rows::NativeObject{"schema", schema, "CREATE SCHEMA " + schema});
  return definition;
}

Result<void> choose_nearest_types(Schema& definition, const std::vector<std::string>& columns) {
  FLEXI_TRY(const auto source, original_of(definition));
  FLEXI_TRY(const auto casts, tables::Cast::parse(tables::TableStyle::stored_in(definition).cast));
  const auto structure = tables::Structure::of(source);
  for (auto& column : definition.columns) {
    const auto* original = tables::find_in_any_case(source, column.name);
    if (std::ranges::count(columns, column.name) == 0 || !tables::cast_type(casts, source, *original).empty()) continue;
    auto nearest = provisional_type(source, structure, *original, {.is_whole = true, .has_nearest_types = true});
    if (nearest.empty()) continue;
    definition.objects.push_back({kProvisionalKind, quoted_name(column.name), column.native_type});
    column.native_type = std::move(nearest);
  }
  return core::ok();
}

std::string plain_name(std::string_view quoted) {
  const auto tokens = tables::ddl_tokens(quoted, "postgresql");
  return tokens.empty() ? "" : tokens.back().text;
}

bool is_in_schema(std::string_view table, std::string_view schema) {
  return table.starts_with(quoted_name(schema) + ".");
}

bool has_compact_uuids(const rows::Column& source) {
  return runtime::in_lower_case(source.native_type).starts_with("char(32)");
}

Result<Schema> original_of(const Schema& definition) {
  const auto* stored = find_object(definition, kSourceKind);
  return stored ? Schema::parse(stored->definition) : Result<Schema>(Schema());
}

tables::TableStyle style_of(const MirroredTable& table) {
  auto style = tables::TableStyle::stored_in(table.definition);
  // TableMigration::adopt() has always noted this.
  style.is_adopted |=
      std::ranges::count(table.omitted.objects, std::string_view("schema"), &rows::NativeObject::kind) > 0;
  return style;
}

bool is_planned(const rows::NativeObject& object) {
  return object.kind != "not_null" && object.kind != "primary_key" &&
         std::ranges::count(object_kinds(), object.kind, &ObjectKind::name) > 0;
}

Result<tables::Omissions> set_planned_objects(DdlSession& session, Schema& definition, const std::string& table,
                                              const Schema& actual, tables::Neighbours& neighbours) {
  FLEXI_TRY(const auto source, original_of(definition));
  const bool is_lower = tables::TableStyle::stored_in(definition).lower_case;
  const auto schema = tables::ddl_tokens(table).front().text;
  const auto mirror = without_own_rules(actual, definition);
  const tables::TablePair pair{source, mirror, quoted_name, quoted_literal,
                               (schema == "public" ? schema : quoted_name(schema)) + "."};
  auto plan = tables::TablePlan::of(pair, neighbours);
  for (const auto& omission : plan.omissions) session.findings.push_back(tables::omission_warning(omission));
  FLEXI_TRY(plan_enums(session, definition, pair, plan));
  std::erase_if(definition.objects, [](auto& object) { return is_planned(object) || object.kind == kUnplannedKind; });
  for (auto& object : plan.objects) {
    if (object.kind == Rule::Kind::ignores_case && actual.find(object.name)->type == rows::Type::text)
      plan.omissions.push_back(case_conversion(table, object.name));
    if (is_lower) object.name = runtime::in_lower_case(object.name);
    if (is_lower && object.sql.starts_with("nextval(")) {
      const auto name = object.sql.find(".\"");
      object.sql = object.sql.substr(0, name) + runtime::in_lower_case(object.sql.substr(name));
    }
    auto native = native_form(object);
    if (native && native->kind.ends_with("index")) {
      FLEXI_TRY(const auto quoted, session.ask("SELECT quote_ident($1::text)", {pg::text(native->name)}));
      native->name = quoted.text(0, 0);
    }
    if (native) definition.objects.push_back(std::move(*native));
  }
  return std::move(plan.omissions);
}

}  // namespace flexi::connectors::postgres
