// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/table_builder.hpp"

#include <utility>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/cursor_row.hpp"
#include "tables/write/column_report.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

namespace {

constexpr std::size_t kMaxTableColumns = 1'600;
/// A new type rewrites the table.
constexpr std::chrono::hours kTableRewriteTimeout{1};
/// Readers queue behind a waiting lock, so the wait is short.
constexpr const char* kBeginDefinition =
    "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '2s'; SET LOCAL statement_timeout = '59min'; ";

void append_clause(std::string& list, const std::string& clause) {
  list.append(list.empty() ? "" : ", ").append(clause);
}

}  // namespace

Result<void> TableBuilder::describe() {
  const auto query =
      "SELECT md5(string_agg(ROW(attrelid, attname, atttypid, atttypmod, col_description(attrelid, attnum))::text, '' "
      "ORDER BY attnum)), count(*) FROM pg_attribute WHERE attnum > 0 AND attrelid = to_regclass(" +
      quoted_literal(address_.table) + ")";
  // The fingerprint is read first: after a change in between, the guard fails.
  FLEXI_TRY(const auto found, run(query));
  used_columns_ = std::stoul(std::string(found.text(0, 1)));
  table_.oid = 0;
  table_.columns.clear();
  if (used_columns_ == 0) return core::ok();
  FLEXI_TRY(table_.describe(address_));
  guard_ = {.lock = table_.stores_rows() ? "LOCK " + address_.table + " IN ROW EXCLUSIVE MODE" : "",
            .query = query,
            .expected = std::string(found.text(0, 0))};
  return core::ok();
}

Result<TableBuilder::Fit> TableBuilder::create(Records records, Roles roles) {
  // One lock for all tables, because they share their schema and flexiconnect_cursors. Reading pg_class makes the
  // session notice new ones.
  FLEXI_TRY(run(std::string(kBeginDefinition) +
                "SELECT pg_advisory_xact_lock(hashtext('flexiconnect create')); SELECT FROM pg_class LIMIT 0"));
  FLEXI_TRY(describe());
  Plan planned;
  if (table_.oid == 0 && !roles.payload) {
    if (roles.id) table_.columns[options_.id].name = options_.id;
    used_columns_ = table_.columns.size();
    FLEXI_TRY(planned, plan(records));
  }
  if (table_.oid == 0 && !planned.fit.refusal) {
    FLEXI_TRY(create_table(planned, roles));
  }
  FLEXI_TRY(run("COMMIT"));
  report(planned, records, true);
  return std::move(planned.fit);
}

Result<TableBuilder::Fit> TableBuilder::fit(Records records) {
  FLEXI_TRY(auto planned, plan(records));
  const bool is_refused = planned.fit.refusal.has_value();
  if (is_refused) {  // the user may have changed the column
    FLEXI_TRY(describe());
    FLEXI_TRY(planned, plan(records));
  }
  planned.fit.is_described_again = is_refused;
  if (planned.changes.empty()) return std::move(planned.fit);
  FLEXI_TRY(run(kBeginDefinition));
  FLEXI_TRY(run("LOCK " + address_.table));
  FLEXI_TRY(describe());
  FLEXI_TRY(planned, plan(records));
  FLEXI_TRY(alter_table(planned));
  FLEXI_TRY(describe());
  FLEXI_TRY(run("COMMIT"));
  report(planned, records, false);
  planned.fit.is_described_again = true;
  return std::move(planned.fit);
}

Result<TableBuilder::Plan> TableBuilder::plan(Records records) {
  ColumnPlan columns(table_, options_, kMaxTableColumns - used_columns_,
                     [this](auto& schema, auto& column) { return type_for(schema, column); });
  Fit fit;
  for (; fit.count < records.size(); ++fit.count) {
    auto added = columns.add(records[fit.count]);
    if (added) continue;
    auto& error = added.error();
    if (error.kind != core::ErrorKind::invalid_argument && error.kind != core::ErrorKind::conflict)
      return std::move(error);
    if (fit.count > 0) break;
    if (error.kind == core::ErrorKind::conflict)
      return core::unavailable(address_.name + ": " + error.message + ". To fix it: ALTER TABLE " + address_.table +
                               " " + error.detail);
    fit.refusal = std::move(error);
    break;
  }
  return Plan{.fit = std::move(fit), .changes = columns.changes(), .key = columns.key()};
}

Result<std::string> TableBuilder::type_for(const tables::Schema& schema, const tables::Column& column) {
  const auto& native = column.native_type;
  if (schema.engine != "postgresql" || native.empty()) return postgres_type(column);
  auto known = has_type_.find(native);
  if (known == has_type_.end()) {
    FLEXI_TRY(const auto found,
              run("SELECT FROM pg_type WHERE typtype <> 'p' AND oid = to_regtype(" + quoted_literal(native) + ")"));
    known = has_type_.emplace(native, found.size() > 0).first;
  }
  return known->second ? native : postgres_type(column);
}

Result<void> TableBuilder::create_table(const Plan& plan, Roles roles) {
  if (const auto length = address_.table.size() - quoted_name(address_.plain).size(); length > 0) {
    const auto schema = address_.table.substr(0, length - 1);
    FLEXI_TRY(const auto found, run("SELECT to_regnamespace(" + quoted_literal(schema) + ")"));
    if (found.is_null(0, 0)) {
      FLEXI_TRY(run("CREATE SCHEMA " + schema));
    }
  }
  std::string clauses, key;
  for (const auto& column : plan.changes) append_clause(clauses, quoted_name(column.name) + " " + column.wanted.sql());
  if (roles.id) append_clause(clauses, quoted_name(options_.id) + " text UNIQUE");
  if (roles.payload) append_clause(clauses, quoted_name(options_.payload) + " json");
  for (const auto& name : plan.key) append_clause(key, quoted_name(name));
  if (!key.empty()) append_clause(clauses, "PRIMARY KEY (" + key + ")");
  FLEXI_TRY(run("CREATE TABLE " + address_.table + " (" + clauses + ")"));
  FLEXI_TRY(write_comments(plan));
  FLEXI_TRY(describe());
  if (roles.id || !key.empty()) return core::ok();
  if (auto ensured = ensure_cursor_table(table_); !ensured) return about(address_, std::move(ensured).error());
  return core::ok();
}

Result<void> TableBuilder::alter_table(Plan& plan) {
  std::string clauses;
  for (auto& column : plan.changes) {
    const auto name = quoted_name(column.name);
    if (column.stored && column.stored->has_only_nulls()) {  // unless someone else has written to it
      FLEXI_TRY(const auto values, run("SET LOCAL row_security = off; SELECT FROM " + address_.table + " WHERE " +
                                           name + " IS NOT NULL LIMIT 1",
                                       kTableRewriteTimeout));
      if (values.size() > 0) column.wanted = {.inferred = {.type = tables::Type::text}};
    }
    const auto type = column.wanted.sql();
    if (!column.stored) append_clause(clauses, "ADD COLUMN " + name + " " + type);
    else if (column.stored->sql() != type)
      append_clause(clauses,
                    "ALTER " + name + " TYPE " + type + " USING " + column.stored->conversion(name, column.wanted));
  }
  if (!clauses.empty()) {
    FLEXI_TRY(run("ALTER TABLE " + address_.table + " " + clauses, kTableRewriteTimeout));
  }
  return write_comments(plan);
}

void TableBuilder::report(const Plan& plan, Records records, bool is_new_table) const {
  tables::ColumnReport changed{.is_new_table = is_new_table};
  for (const auto& column : plan.changes)
    changed.columns.push_back({.name = column.name,
                               .declared_type = column.wanted.sql(),
                               .is_inferred_text = column.wanted.inferred.type == tables::Type::text,
                               .had_other_type = column.stored && !column.stored->has_only_nulls()});
  changed.send(diagnostics_, records.first(plan.fit.count), options_.cells);
}

Result<void> TableBuilder::write_comments(const Plan& plan) {
  if (plan.changes.empty()) return core::ok();
  std::string sql;
  for (const auto& column : plan.changes)
    sql += "COMMENT ON COLUMN " + address_.table + "." + quoted_name(column.name) + " IS " +
           quoted_literal(column.wanted.comment()) + ";";
  FLEXI_TRY(run(sql));
  return core::ok();
}

Result<pg::Rows> TableBuilder::run(const std::string& sql, std::chrono::milliseconds timeout) {
  auto rows = table_.connection->run(sql, timeout);
  if (rows) return rows;
  if (table_.connection->is_broken()) return about(address_, std::move(rows).error());
  return core::unavailable(address_.name + ": " + rows.error().detail + ". Rows wait until create=yes can run: " + sql);
}

}  // namespace flexi::connectors::postgres
