// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/structure.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/statements.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

std::string text_literal(std::string_view text) {
  std::string sql = "'";
  for (const char c : text) sql.append(c == '\'' ? 2 : 1, c);
  return sql + "'";
}

class SqliteStructure final : public tables::StructureDialect {
 public:
  explicit SqliteStructure(const std::unique_ptr<Session>& session) : session_(session) {}

  Result<std::vector<std::string>> find_entries(const std::string& text) override {
    FLEXI_TRY(const bool has_registry, has_table(*session_, "flexiconnect_tables"));
    if (!has_registry) return std::vector<std::string>();
    return session_->texts("SELECT name FROM flexiconnect_tables WHERE instr(definition, ?1) ORDER BY name",
                           {text_value(text)});
  }

  Result<std::map<std::string, std::string>> taken_names() override {
    FLEXI_TRY(auto query,
              session_->prepare("SELECT lower(name), iif(type = 'index', tbl_name, '') FROM sqlite_schema"));
    for (std::map<std::string, std::string> names;;) {
      FLEXI_TRY(const bool has_row, query.step());
      if (!has_row) return names;
      names.emplace(query.row()[0].bytes, query.row()[1].bytes);
    }
  }

  Result<rows::Schema> describe(const std::string& name) override {
    FLEXI_TRY(const auto table, Table::describe(*session_, name));
    rows::Schema schema{.engine = kEngine, .table = table.name, .key = table.key};
    for (const auto& column : table.columns)
      schema.columns.push_back({.name = column.name, .type = column.hint, .native_type = column.declared});
    return schema;
  }

  tables::TablePlan plan(const rows::Schema& source, const rows::Schema& mirror,
                         tables::Neighbours& neighbours) const override {
    auto planned = tables::TablePlan::of({source, mirror, quoted_name, text_literal}, neighbours);
    const bool is_native = source.engine == kEngine;
    const auto statement = runtime::in_lower_case(tables::object_text(source, tables::kStatementKind));
    const bool reuses_keys = is_native && !statement.contains("autoincrement");
    for (auto& object : std::exchange(planned.objects, {})) {
      const auto name = mirror.table + (object.name.empty() ? "" : "." + object.name);
      const auto omit = [&](const char* kind, const char* sql) { planned.omissions.push_back({kind, name, sql}); };
      if (object.kind == Kind::comment) omit("comments", "");
      else if (object.kind == Kind::ignores_case && !is_native) omit("comparisons that ignore case", "");
      else if (object.kind == Kind::on_update) omit("defaults", "-- ON UPDATE CURRENT_TIMESTAMP");
      else if (object.kind == Kind::identity && mirror.key != std::vector{object.name})
        omit("defaults", "-- a sequence");
      else if (object.kind != Kind::identity || !reuses_keys) planned.objects.push_back(std::move(object));
    }
    return planned;
  }

  Result<std::optional<Refusal>> change(const std::string& name, const Objects& before, const Objects& after) override {
    FLEXI_TRY(const auto table, Table::describe(*session_, name));
    if (!table.exists()) return std::optional<Refusal>();
    FLEXI_TRY(session_->execute("SAVEPOINT structure"));
    const auto done = replace(table, before, after);
    if (!done && core::is_transient(done.error().kind)) return done.error();
    FLEXI_TRY(session_->execute(done ? "RELEASE structure" : "ROLLBACK TO structure; RELEASE structure"));
    if (done) return std::optional<Refusal>();
    Refusal refusal{.reason = done.error().message, .sql = {}};
    for (const auto& object : difference(after, before))
      refusal.sql =
          is_index(object) ? index_statement(name, object) : tables::as_sql_comment(object.name + clause_of(object));
    return std::optional(std::move(refusal));
  }

  Result<void> set_next_key(const std::string& name, std::uint64_t key) override {
    FLEXI_TRY(const auto table, Table::describe(*session_, name));
    FLEXI_TRY(const bool has_sequences, has_table(*session_, "sqlite_sequence"));
    if (!has_sequences || runtime::in_lower_case(table.sql).find("autoincrement") == std::string::npos)
      return core::ok();
    const Value values[] = {text_value(table.name), integer_value(static_cast<std::int64_t>(key - 1))};
    FLEXI_TRY(session_->run("UPDATE sqlite_sequence SET seq = max(seq, ?2) WHERE name = ?1", values));
    if (session_->changed_rows() > 0) return core::ok();
    FLEXI_TRY(session_->run("INSERT INTO sqlite_sequence VALUES (?1, ?2)", values));
    return core::ok();
  }

 private:
  using Kind = tables::Rule::Kind;
  using Object = tables::TablePlan::Object;

  static bool is_index(const Object& object) { return object.kind == Kind::index || object.kind == Kind::unique; }

  static std::string index_statement(const std::string& table, const Object& index) {
    return (index.kind == Kind::unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ") + quoted_name(index.name) + " ON " +
           quoted_name(table) + " " + index.sql;
  }

  static std::string clause_of(const Object& object) {
    switch (object.kind) {
      case Kind::required: return " NOT NULL";
      case Kind::default_value: return " DEFAULT " + object.sql;
      case Kind::ignores_case: return " COLLATE NOCASE";
      case Kind::identity: return " AUTOINCREMENT";
      default: return " " + object.sql;
    }
  }

  static TableClauses clauses_of(const Objects& objects) {
    TableClauses clauses;
    for (const auto& object : objects) {
      if (object.kind == Kind::identity) clauses.of_key = clause_of(object);
      else if (object.kind == Kind::check || object.kind == Kind::foreign_key)
        clauses.constraints += ", CONSTRAINT " + quoted_name(object.name) + clause_of(object);
      else if (!is_index(object)) clauses.of_columns[object.name] += clause_of(object);
    }
    return clauses;
  }

  Result<void> replace(const Table& table, const Objects& before, const Objects& after) {
    for (const auto& object : difference(before, after)) {
      FLEXI_TRY(is_index(object) ? session_->execute("DROP INDEX IF EXISTS " + quoted_name(object.name)) : core::ok());
    }
    FLEXI_TRY(replace_clauses(*session_, table, clauses_of(before), clauses_of(after)));
    for (const auto& object : difference(after, before)) {
      FLEXI_TRY(is_index(object) ? session_->execute(index_statement(table.name, object)) : core::ok());
    }
    return core::ok();
  }

  const std::unique_ptr<Session>& session_;
};

}  // namespace

std::unique_ptr<tables::StructureDialect> make_structure_dialect(const std::unique_ptr<Session>& session) {
  return std::make_unique<SqliteStructure>(session);
}

}  // namespace flexi::connectors::sqlite
