// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/row_catalog.hpp"

#include <algorithm>
#include <iterator>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/migrations/case_conversions.hpp"
#include "connectors/postgres/migrations/dependent_views.hpp"
#include "connectors/postgres/write/cursor_table.hpp"
#include "core/error_codes.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

namespace {

/// A new type rewrites the table.
constexpr std::chrono::hours kTableRewriteTimeout{1};

/// Readers queue behind a waiting lock, so the wait is short.
constexpr const char* kAlterationTimeouts = "SET LOCAL lock_timeout = '2s'; SET LOCAL statement_timeout = '59min'";

const std::string kSelectFingerprint = R"(
SELECT md5(string_agg(ROW(attrelid, attname, atttypid, atttypmod, xmin, col_description(attrelid, attnum))::text, ''
                      ORDER BY attnum)) AS fingerprint, count(*) FILTER (WHERE attisdropped)
FROM pg_attribute WHERE attnum > 0 AND attrelid = to_regclass($1::text))";

void append_clause(std::string& list, const std::string& clause) {
  list.append(list.empty() ? "" : ", ").append(clause);
}

CreatedType wanted_type(const tables::Alteration::ColumnChange& change, const tables::Alteration& alteration) {
  if (change.inferred) return {.inferred = change.inferred->type, .is_binary = change.is_binary_json};
  if (!change.is_cast) {
    const CreatedType type{.copied = change.copied_type, .nearest = change.nearest, .is_binary = change.is_binary_json};
    return alteration.is_sync ? type.without_length() : type;
  }
  if (!change.copied_type.empty()) return {.copied = change.copied_type, .is_cast = true};
  return {.copied = postgres_cast_type(change.wanted.native_type), .is_cast = true};
}

/// @param name without its modifier
bool is_common_type(std::string_view name) {
  constexpr std::string_view kNames =
      ",smallint,integer,bigint,numeric,real,double precision,boolean,text,character varying,character,bytea,uuid,json,"
      "jsonb,date,timestamp with time zone,timestamp without time zone,";
  return !name.contains(',') && kNames.find("," + std::string(name) + ",") != kNames.npos;
}

bool is_citext_cast(const tables::Alteration::ColumnChange& change) {
  return change.is_cast && runtime::in_lower_case(change.copied_type) == "citext";
}

Result<void> check_time_zone(const std::string& type, rows::Type value) {
  if (value != rows::Type::timestamptz || (type != "date" && !type.ends_with("without time zone"))) return core::ok();
  return core::invalid_argument("has a time zone, which the column would drop");
}

core::Error refused_ddl(const std::string& sql, const std::string& reason, const std::string& state) {
  constexpr std::string_view kCannotCoerce = "42846";
  if (state == kCannotCoerce)
    return drivers::lasting_error(reason +
                                  ". Drop the table so that it is created again, or correct the USING "
                                  "of this statement, and run it: " +
                                  sql);
  const auto message = reason + ". The rows cannot be written until this has run: " + sql;
  return state == "42501" ? drivers::lasting_error(message) : core::unavailable(message);
}

}  // namespace

pg::BoundStatement RowCatalog::primary_key_query(const std::string& table) {
  constexpr const char* kSelectPrimaryKey = R"(
SELECT attname::text, conname::text, pg_get_constraintdef(k.oid) FROM pg_constraint k
JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
WHERE conrelid = to_regclass($1::text) AND contype = 'p' ORDER BY array_position(conkey, attnum))";
  return {kSelectPrimaryKey, {pg::text(table)}};
}

/// The fingerprint is read first: after a change in between, the guard fails.
std::vector<pg::BoundStatement> RowCatalog::definition_queries(const std::string& table) {
  return {{kSelectFingerprint, {pg::text(table)}},
          Table::describe_statement({.table = table}),
          primary_key_query(table)};
}

Result<void> RowCatalog::prefetch(const std::vector<std::string>& tables) {
  std::vector<pg::BoundStatement> queries;
  for (const auto& table : tables) std::ranges::move(definition_queries(table), std::back_inserter(queries));
  FLEXI_TRY(auto answers, session_.ask_all(std::move(queries)));
  const auto each = answers.size() / tables.size();
  for (std::size_t i = 0; i < answers.size(); ++i) prefetched_[tables[i / each]].push_back(std::move(answers[i]));
  return core::ok();
}

Result<void> RowCatalog::load() {
  if (is_current_) return core::ok();
  const auto explain = [this](core::Error error) {
    return Table::describe_error(address_, session_.connection(), std::move(error));
  };
  if (!fingerprint_.empty()) {
    FLEXI_TRY(const auto found, session_.ask({kSelectFingerprint, {pg::text(address_.table)}}, explain));
    is_current_ = fingerprint_ == found.text(0, 0);
    if (is_current_) return core::ok();
  }
  auto prefetched = prefetched_.extract(address_.table);
  FLEXI_TRY(const auto answers, prefetched ? std::move(prefetched.mapped())
                                           : session_.ask_all(definition_queries(address_.table), explain));
  fingerprint_ = answers[0].text(0, 0);
  dropped_columns_ = static_cast<std::size_t>(answers[0].integer(0, 1));
  table_.read(answers[1]);
  layout_ = TableLayout::of(address_.table, table_, TableLayout::Input::rows);
  primary_key_.clear();
  for (int row = 0; row < answers[2].size(); ++row) primary_key_.emplace_back(answers[2].text(row, 0));
  ++version_;
  is_current_ = true;
  return core::ok();
}

void RowCatalog::forget_table() {
  expire();
  fingerprint_.clear();
}

void RowCatalog::forget() {
  forget_table();
  prefetched_.clear();
  known_types_.clear();
}

void RowCatalog::queue_guard() {
  if (table_.stores_rows()) session_.queue("LOCK " + address_.table + " IN ROW EXCLUSIVE MODE");
  queue_check();
}

void RowCatalog::queue_check() {
  const auto check = [this](std::size_t matches, auto&) -> Result<void> {
    if (matches > 0) return core::ok();
    expire();
    return core::with_code(tables::kWriteAgain, core::unavailable("the table's definition keeps changing"));
  };
  const auto sql = "SELECT FROM (" + kSelectFingerprint + ") AS present WHERE fingerprint = $2::text";
  session_.queue({sql, {pg::text(address_.table), pg::text(fingerprint_)}}, {.on_done = check});
}

Result<void> RowCatalog::lock() {
  FLEXI_TRY(run(kAlterationTimeouts));
  if (table_.oid == 0) {
    FLEXI_TRY(run(kLockCreation));
    expire();
    FLEXI_TRY(load());
  }
  if (table_.oid == 0) return core::ok();
  FLEXI_TRY(run("LOCK " + address_.table));
  expire();
  return core::ok();
}

Result<void> RowCatalog::check_new_column(std::string_view name, std::size_t index) const {
  constexpr std::size_t kMaxColumns = 1'600;
  if (index + dropped_columns_ < kMaxColumns) return core::ok();
  return core::invalid_argument(
      "the field " + quoted_name(name) +
      " needs a column, but a table has at most 1,600: remove fields, or nest them in an object");
}

Result<bool> RowCatalog::has_values(const std::string& column) {
  // The role must be able to see every row. One that may only insert could not alter the table either.
  const auto is_readable = "SELECT WHERE has_table_privilege($1::text, 'SELECT') AND NOT row_security_active($1::text)";
  FLEXI_TRY(const auto readable, session_.ask({is_readable, {pg::text(address_.table)}}));
  if (readable.size() == 0) return true;
  FLEXI_TRY(const auto values, run(select_value(quoted_name(column)), kTableRewriteTimeout));
  return values.size() > 0;
}

Result<void> RowCatalog::scan_texts(const std::string& column, const tables::TableStore::VisitText& visit) {
  const auto name = quoted_name(column);
  FLEXI_TRY(run(std::string(kAlterationTimeouts) + "; SET LOCAL row_security = off; DECLARE texts CURSOR FOR SELECT " +
                name + " FROM " + address_.table + " WHERE " + name + " IS NOT NULL"));
  for (bool continues = true; continues;) {
    FLEXI_TRY(const auto texts, run("FETCH 10000 FROM texts", kTableRewriteTimeout));
    continues = texts.size() > 0;
    for (int row = 0; continues && row < texts.size(); ++row) continues = visit(texts.text(row, 0));
  }
  FLEXI_TRY(run("CLOSE texts"));
  return core::ok();
}

Result<std::vector<std::string>> RowCatalog::views_on(const std::string& column) {
  FLEXI_TRY(session_.send());
  DdlSession ddl(session_.connection());
  return DependentViews(ddl, address_.table, {&column, 1}).names();
}

Result<void> RowCatalog::lock_views(std::span<const std::string> columns) {
  FLEXI_TRY(run(kAlterationTimeouts));
  DdlSession ddl(session_.connection());
  return DependentViews(ddl, address_.table, columns).lock();
}

std::string RowCatalog::select_value(const std::string& quoted_column) const {
  return "SELECT FROM " + address_.table + " WHERE " + quoted_column + " IS NOT NULL LIMIT 1";
}

Result<void> RowCatalog::check_create_privilege() {
  constexpr const char* kSelectGrant = R"(
SELECT format('GRANT CREATE ON SCHEMA %I TO %I', nspname, current_user)
FROM pg_namespace, parse_ident($1::text) AS parts
WHERE nspname = coalesce(parts[cardinality(parts) - 1], current_schema()::text)
  AND NOT has_schema_privilege(oid, 'CREATE'))";
  const auto grant = session_.ask({kSelectGrant, {pg::text(address_.table)}});
  if (!grant || grant.value().size() == 0) return core::ok();
  return core::permission_denied("the role may not create the table. To fix it: " +
                                 std::string(grant.value().text(0, 0)));
}

Result<void> RowCatalog::check_casts(const std::string& casts) {
  FLEXI_TRY(const auto parsed, tables::Cast::parse(casts));
  for (const auto& cast : parsed) {
    const auto name = type_name_to_check(cast.type);
    if (name.empty()) continue;
    FLEXI_TRY(const auto found, session_.ask({"SELECT to_regtype($1::text)::text", {pg::text(name)}}));
    if (found.is_null(0, 0)) return unknown_cast_type(name, cast.subject);
  }
  return core::ok();
}

Result<void> RowCatalog::widen_for_column(std::string& type, const std::string& column, const rows::Schema& source,
                                          const rows::Column& declared) {
  FLEXI_TRY(const auto wanted, type_for(source, declared));
  if (auto covering = type.empty() ? wanted : covering_type(type, wanted); !covering.empty()) {
    type = std::move(covering);
    return core::ok();
  }
  return conflict_of(column, type, wanted);
}

core::Error RowCatalog::type_conflict(const std::string& column, const rows::DataType& type,
                                      const rows::DataType& wanted) const {
  return conflict_of(column, postgres_type(type), postgres_type(wanted));
}

Result<void> RowCatalog::check_value(const rows::DataType& type, rows::Type value) const {
  return check_time_zone(postgres_type(type), value);
}

core::Error RowCatalog::conflict_of(const std::string& column, const std::string& type,
                                    const std::string& wanted) const {
  const auto name = quoted_name(column);
  const auto has_zone = [](const std::string& text) {
    return text.starts_with("timestamp") && text.ends_with(" with time zone");
  };
  const auto lacks_zone = [](const std::string& text) {
    return text.starts_with("timestamp") && text.ends_with(" without time zone");
  };
  // A cast would use the zone of the user's session.
  const bool needs_zone = (has_zone(type) && lacks_zone(wanted)) || (lacks_zone(type) && has_zone(wanted));
  const auto remedy = needs_zone ? ". Replace UTC if the times without a zone are in another. To fix it: "
                                 : ". If they have no such cast, correct the USING or drop the table. To fix it: ";
  return drivers::lasting_error("the column " + name + " is " + type + ", but the source's is now " + wanted +
                                ", and converting it could change the stored rows" + remedy + "ALTER TABLE " +
                                address_.table + " ALTER " + name + " TYPE " + wanted + " USING " + name +
                                (needs_zone ? " AT TIME ZONE 'UTC'" : "::" + wanted));
}

Result<void> RowCatalog::widen_for_value(std::string& type, rows::Type value) const {
  if (value == rows::Type::json) return core::ok();
  FLEXI_TRY(check_time_zone(type, value));
  if (auto covering = covering_type(type, postgres_type(rows::DataType::widest(value))); !covering.empty())
    type = std::move(covering);
  return core::ok();
}

rows::Type RowCatalog::family_of(const std::string& type) const {
  using enum rows::Type;
  for (const auto family : {text, boolean, integer, real, bytes, time, timestamp, timestamptz, uuid, json})
    if (!covering_type(type, postgres_type(rows::DataType::widest(family))).empty()) return family;
  return other;
}

Result<std::string> RowCatalog::type_for(const rows::Schema& schema, const rows::Column& column) {
  const auto& native = column.native_type;
  if (schema.engine != "postgresql" || native.empty()) return widest_postgres_type(column);
  const auto modifier = native.starts_with('"') ? native.npos : native.find('(');
  const auto name = native.substr(0, modifier) + (modifier == native.npos ? "" : native.substr(native.rfind(')') + 1));
  // A query would also end a COPY that is running.
  const auto has_type = [&native](const auto& entry) { return entry.second.declared_type == native; };
  if (is_common_type(name) || known_types_.contains(name) || std::ranges::any_of(table_.columns, has_type))
    return native;
  FLEXI_TRY(const auto found,
            run("SELECT FROM pg_type WHERE typtype <> 'p' AND oid = to_regtype(" + quoted_literal(native) + ")"));
  if (found.size() == 0) return widest_postgres_type(column);
  known_types_.insert(name);
  return native;
}

Result<void> RowCatalog::alter(const tables::Alteration& alteration) {
  forget_table();
  if (std::ranges::any_of(alteration.columns, is_citext_cast)) {
    FLEXI_TRY(run(kCreateCitext));
  }
  return table_.oid == 0 ? create_table(alteration) : alter_table(alteration);
}

Result<void> RowCatalog::create_schema() {
  const auto length = address_.table.size() - quoted_name(address_.plain).size();
  if (length == 0) return core::ok();
  const auto schema = address_.table.substr(0, length - 1);
  FLEXI_TRY(const auto found, run("SELECT to_regnamespace(" + quoted_literal(schema) + ")"));
  if (!found.is_null(0, 0)) return core::ok();
  FLEXI_TRY(run("CREATE SCHEMA " + schema));
  return core::ok();
}

Result<void> RowCatalog::create_table(const tables::Alteration& alteration) {
  using Role = tables::Alteration::ColumnChange::Role;
  FLEXI_TRY(create_schema());
  std::string clauses, comments, key;
  for (const auto& change : alteration.columns) {
    if (change.role != Role::field) continue;
    append_clause(clauses, quoted_name(change.wanted.name) + " " + wanted_type(change, alteration).sql());
    comments += comment_statement(change.wanted.name, wanted_type(change, alteration));
  }
  for (const auto& change : alteration.columns)
    if (change.role != Role::field)
      append_clause(clauses, quoted_name(change.wanted.name) + (change.role == Role::id ? " text UNIQUE" : " json"));
  for (const auto& name : alteration.key) append_clause(key, quoted_name(name));
  if (!key.empty()) append_clause(clauses, "PRIMARY KEY (" + key + ")");
  FLEXI_TRY(run("CREATE TABLE " + address_.table + " (" + clauses + ")", WriteSession::kStatementTimeout, comments));
  return core::ok();
}

Result<void> RowCatalog::alter_table(const tables::Alteration& alteration) {
  std::string clauses, comments;
  std::vector<std::string> retyped, types;
  for (const auto& change : alteration.columns) {
    // Another flow has just created the table without it.
    if (change.role != tables::Alteration::ColumnChange::Role::field) return core::ok();
    const auto name = quoted_name(change.wanted.name);
    const auto stored = change.existing ? CreatedType::of(*layout_.own(change.existing)) : std::nullopt;
    auto wanted = wanted_type(change, alteration);
    if (stored && (stored->has_only_nulls() || change.has_only_nulls)) {  // unless someone else has written to it
      FLEXI_TRY(const auto values, run("SET LOCAL row_security = off; " + select_value(name), kTableRewriteTimeout));
      if (values.size() > 0 && change.has_only_nulls)
        return core::unavailable("somebody else has written it meanwhile");
      if (values.size() > 0) wanted = {.inferred = {.type = rows::Type::text}};
    }
    if (!stored) {
      append_clause(clauses, "ADD COLUMN " + name + " " + wanted.sql());
    } else if (stored->sql() != wanted.sql()) {
      const auto value = change.has_only_nulls ? "NULL" : stored->conversion(name, wanted);
      append_clause(clauses, "ALTER " + name + " TYPE " + wanted.sql() + " USING " + value);
      retyped.push_back(change.wanted.name);
      types.push_back(wanted.sql());
    }
    comments += comment_statement(change.wanted.name, wanted);
  }
  const auto statement = "ALTER TABLE " + address_.table + " " + clauses;
  if (!retyped.empty()) {
    FLEXI_TRY(retype(statement, retyped, types));
  } else if (!clauses.empty()) {
    FLEXI_TRY(run(statement, kTableRewriteTimeout));
  }
  FLEXI_TRY(run(comments));
  return core::ok();
}

Result<void> RowCatalog::retype(const std::string& statement, std::span<const std::string> columns,
                                std::span<const std::string> types) {
  FLEXI_TRY(session_.send());
  DdlSession ddl(session_.connection());
  ddl.accepted = diagnostics_;
  DependentViews views(ddl, address_.table, columns);
  FLEXI_TRY(const auto refusal, views.attempt(statement, types));
  for (const auto& finding : ddl.findings) diagnostics_.report(finding);
  if (refusal.empty()) return core::ok();
  if (views.need_consent()) return drivers::lasting_error(refusal);
  if (views.were_in_the_way()) return core::with_code(tables::kViewInTheWay, core::unavailable(refusal));
  if (ddl.refused_state() != "0A000") return refused_ddl(statement, refusal, ddl.refused_state());
  return drivers::lasting_error(
      refusal + ". Drop the object that uses the column, and create it again once FlexiConnect has run: " + statement);
}

std::string RowCatalog::comment_statement(const std::string& column, const CreatedType& type) const {
  return "COMMENT ON COLUMN " + address_.table + "." + quoted_name(column) + " IS " + quoted_literal(type.comment()) +
         ";";
}

Result<pg::Rows> RowCatalog::run(const std::string& sql, std::chrono::milliseconds timeout,
                                 const std::string& comments) {
  FLEXI_TRY(session_.send());
  auto rows = session_.connection().run(comments.empty() ? sql : sql + "; " + comments, timeout);
  if (rows || session_.connection().is_broken()) return rows;
  return refused_ddl(sql, rows.error().detail, session_.connection().state());
}

}  // namespace flexi::connectors::postgres
