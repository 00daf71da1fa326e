// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/table_groups.hpp"

#include <algorithm>
#include <array>

namespace flexi::connectors::postgres {

using core::Result;

bool gets_key_after_rows(const rows::Schema& definition) {
  if (definition.engine != "mysql") return definition.engine == "postgresql";
  return std::ranges::all_of(definition.key, [&definition](const std::string& name) {
    const auto* column = definition.find(name);
    return column && column->type == rows::Type::integer;
  });
}

namespace {

constexpr std::chrono::hours kGroupTimeout{24};

pg::Value names_of_group(std::span<const MirroredTable> group) {
  std::vector<std::string> names;
  for (const auto& table : group) names.push_back(table.name);
  return pg::text_array(names);
}

/// A relation with a name of the group in any case, or a registered table with a name, flow or source's oid of it.
Result<bool> has_predecessor(DdlSession& session, const TableRegistry& registry, std::span<const MirroredTable> group) {
  std::vector<std::string> flows, ids;
  for (const auto& table : group) {
    flows.push_back(table.flow);
    if (const auto* id = find_object(table.definition, "id")) ids.push_back(id->definition);
  }
  const auto is_taken = std::string("EXISTS (SELECT FROM (") + kSelectRegisteredName +
                        R"() r(name) WHERE lower(name COLLATE "default") IN (SELECT lower(unnest($1::text[])))))";
  const auto is_registered =
      "EXISTS (SELECT FROM " + registry.table() + " WHERE name = ANY($1) OR flow = ANY($2::text[]) OR " +
      R"(split_part(split_part(definition, '["id","","', 2), '"', 1) = ANY($3::text[])))";
  return session.is_true(is_taken + " OR " + is_registered,
                         {names_of_group(group), pg::text_array(flows), pg::text_array(ids)});
}

std::string statements_of_new_table(const MirroredTable& table) {
  auto sql = create_table_statement(table.name, table.definition);
  const auto& key = *std::ranges::find(object_kinds(), std::string_view("primary_key"), &ObjectKind::name);
  for (const auto& object : table.definition.objects)
    if (object.kind == key.name && !gets_key_after_rows(table.definition))
      sql += "; " + object_statement(key.create, table.name, object);
  return sql;
}

bool is_plain_kind(std::string_view kind, bool ignores_foreign_keys) {
  constexpr std::array<std::string_view, 9> kPlain{"not_null", "default",      "identity", "serial", "primary_key",
                                                   "unique",   "unique_index", "index",    "check"};
  return kind == "foreign_key" ? ignores_foreign_keys : std::ranges::count(kPlain, kind) > 0;
}

}  // namespace

Result<bool> create_table_group(DdlSession& session, TableRegistry& registry, std::span<const MirroredTable> group) {
  rows::Schema needed;
  std::string sql;
  for (const auto& table : group) {
    for (const auto& object : table.definition.objects) {
      if (object.kind == "partition_key" || object.kind == "composite") return false;
      if (std::ranges::count(needed.objects, object) == 0) needed.objects.push_back(object);
    }
    sql += statements_of_new_table(table) + ";";
  }
  FLEXI_TRY(const bool is_known, has_predecessor(session, registry, group));
  if (is_known) return false;
  FLEXI_TRY(create_prerequisites(session, needed));
  FLEXI_TRY(const auto refusal, session.attempt(sql));
  if (!refusal.empty()) return false;
  FLEXI_TRY(registry.store_all(group));
  return true;
}

Result<std::vector<rows::Schema>> describe_table_group(DdlSession& session, std::span<const MirroredTable> group) {
  if (group.empty()) return std::vector<rows::Schema>();
  FLEXI_TRY(const auto rows, session.ask("SELECT unnest($1::text[])::regclass::oid::bigint", {names_of_group(group)}));
  std::vector<std::int64_t> oids;
  for (int row = 0; row < rows.size(); ++row) oids.push_back(rows.integer(row, 0));
  FLEXI_TRY(session.connection().run("SAVEPOINT definition; SET LOCAL search_path = ''", kGroupTimeout));
  FLEXI_TRY(auto definitions, read_definitions(session.connection(), oids));
  FLEXI_TRY(session.connection().run("ROLLBACK TO definition; RELEASE definition", kGroupTimeout));
  return definitions;
}

ObjectGroup::ObjectGroup(const ObjectKind& kind, const std::set<std::string>& refused_statements,
                         bool ignores_foreign_keys)
    : kind_(kind), refused_statements_(refused_statements), is_plain_(is_plain_kind(kind.name, ignores_foreign_keys)) {}

void ObjectGroup::add(const MirroredTable& table, rows::Schema& actual) {
  for (const auto& object : table.definition.objects) {
    if (!is_plain_ || object.kind != kind_.name) continue;
    if (find_object(actual, object.kind, object.name) || find_object(table.omitted, object.kind, object.name)) continue;
    auto sql = object_statement(kind_.create, table.name, object);
    if (!refused_statements_.contains(sql)) missing_.push_back({object, actual, std::move(sql)});
  }
}

Result<void> ObjectGroup::create(DdlSession& session) {
  constexpr std::size_t kStatementsPerObject = 3;
  if (missing_.size() < 2) return core::ok();
  std::vector<pg::BoundStatement> statements;
  for (const auto& each : missing_)
    statements.insert(statements.end(), {{.sql = "SAVEPOINT grouped"}, {.sql = each.sql}, {.sql = "RELEASE grouped"}});
  auto& connection = session.connection();
  const auto answers = connection.ask_all(statements, kGroupTimeout);
  const auto answered = answers ? statements.size() : connection.answered_statements();
  if (!answers) {
    const bool is_refusal = !connection.is_broken() && answered % kStatementsPerObject == 1;
    if (!is_refusal || connection.state() == "55P03") return answers.error();
    FLEXI_TRY(connection.run("ROLLBACK TO grouped; RELEASE grouped", kGroupTimeout));
  }
  for (const auto& each : std::span(missing_).first(answered / kStatementsPerObject))
    each.actual.objects.push_back(each.object);
  return core::ok();
}

}  // namespace flexi::connectors::postgres
