// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/catalog.hpp"

#include <algorithm>

#include "connectors/postgres/estimated_rows.hpp"
#include "core/error_codes.hpp"
#include "drivers/postgres/errors.hpp"
#include "tables/read/single_snapshot.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kCatalogTimeout{30};

std::string select_captured_table() {
  return R"(
SELECT c.oid::bigint, nspname::text, relname::text, relkind::text, relpersistence::text, pg_has_role(relowner, 'USAGE'),
       has_any_column_privilege(c.oid, 'SELECT'), current_user::text, row_security_active(c.oid),
       (SELECT )" +
         sum_of_estimated_rows() +
         R"( FROM pg_class WHERE oid = ANY(CASE c.relkind WHEN 'p' THEN ARRAY(SELECT inhrelid FROM pg_inherits WHERE inhparent = c.oid) ELSE ARRAY[c.oid] END)),
       (SELECT count(*) FROM pg_depend WHERE refclassid = 'pg_type'::regclass AND deptype = 'n' AND classid IN ('pg_class'::regclass, 'pg_type'::regclass)
        AND refobjid = ANY(ARRAY[c.reltype, (SELECT typarray FROM pg_type WHERE oid = c.reltype)]))
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = to_regclass($1::text))";
}

// These queries follow pg_inherits, because pg_partition_tree() would wait for locks.
constexpr const char* kSelectUnpublishable = R"(
WITH RECURSIVE tree(root, member) AS (
  SELECT id::oid, id::oid FROM unnest($1::text[]) id UNION ALL
  SELECT root, inhrelid FROM tree JOIN pg_inherits ON inhparent = member JOIN pg_class c ON c.oid = inhrelid WHERE relispartition)
SELECT root::bigint, member::regclass::text, virtual_column,
       (SELECT string_agg('ALTER TABLE ' || r.oid::regclass || ' REPLICA IDENTITY FULL', '; ' ORDER BY r.oid)
        FROM tree t JOIN pg_class r ON r.oid = t.member WHERE t.root = tree.root AND r.relreplident <> 'f')
FROM tree JOIN pg_class c ON c.oid = member,
     LATERAL (SELECT min(attname::text) FROM pg_attribute WHERE attrelid = member AND attgenerated = 'v' AND NOT attisdropped) v(virtual_column)
WHERE relkind = 'r' AND CASE relreplident WHEN 'f' THEN virtual_column IS NOT NULL ELSE NOT EXISTS (
  SELECT FROM pg_index WHERE indrelid = member AND indimmediate AND indisvalid
  AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident ELSE false END) END ORDER BY 2)";

// The xmin of pg_inherits reveals a partition that was detached and attached again.
constexpr const char* kSelectCapturedFingerprint = R"(
WITH RECURSIVE tree(member, attached_by) AS (
  SELECT $1::oid, '' UNION ALL
  SELECT inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON inhparent = member JOIN pg_class c ON c.oid = inhrelid WHERE relispartition)
SELECT left(encode(sha256(textsend(concat(
  (SELECT (relnamespace::regnamespace, relname) FROM pg_class WHERE oid = $1::oid),
  ARRAY(SELECT (member, attached_by, relfilenode) FROM tree JOIN pg_class c ON c.oid = member ORDER BY member),
  ARRAY(SELECT (attname, atttypid, atttypmod, attcollation, attgenerated) FROM pg_attribute WHERE attrelid = $1::oid AND attnum > 0 ORDER BY attnum),
  ARRAY(SELECT (indkey, indisreplident)::text FROM pg_index WHERE indrelid = $1::oid AND (indisprimary OR indisreplident) ORDER BY 1)))), 'hex'), 16))";

// The server publishes a partition's changes under its root's identity, but with the old values of the partition's own.
constexpr const char* kSelectUnsuitablePartition = R"(
WITH tree AS (
  SELECT c.oid, relkind, relpersistence, relreplident, ARRAY(
    SELECT attname FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey[0:indnkeyatts - 1])
    WHERE indrelid = c.oid AND CASE relreplident WHEN 'd' THEN indisprimary ELSE indisreplident END) AS identity
  FROM pg_partition_tree($1::oid) JOIN pg_class c ON c.oid = relid WHERE isleaf OR level = 0)
SELECT leaf.oid::regclass::text, leaf.relkind = 'r' AND leaf.relpersistence = 'p',
       (SELECT string_agg('ALTER TABLE ' || oid::regclass || ' REPLICA IDENTITY FULL', '; ') FROM tree WHERE relreplident <> 'f')
FROM tree root, tree leaf
WHERE root.oid = $1::oid AND leaf.oid <> root.oid AND (leaf.relkind <> 'r' OR leaf.relpersistence <> 'p' OR NOT CASE
  WHEN root.relreplident = 'f' THEN leaf.relreplident = 'f'
  ELSE root.identity <> '{}' AND (leaf.relreplident = 'f' OR leaf.identity @> root.identity) END) LIMIT 1)";

constexpr const char* kSelectPublishedColumns =
    "SELECT attname::text, atttypid::bigint, atttypmod FROM pg_attribute WHERE attrelid = $1::oid AND attnum > 0 AND "
    "NOT attisdropped AND attgenerated = '' ORDER BY attnum";

constexpr const char* kSelectKey = R"(
SELECT attname::text FROM pg_class c JOIN pg_index ON indrelid = c.oid, unnest(indkey) WITH ORDINALITY AS k(number, place), pg_attribute
WHERE c.oid = $1::oid AND indimmediate AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
AND place <= indnkeyatts AND attrelid = c.oid AND attnum = number ORDER BY place)";

constexpr const char* kSelectSlot = R"(
SELECT database = current_database() AND plugin = 'pgoutput', wal_status = 'lost', active_pid, confirmed_flush_lsn::text,
       greatest(pg_current_wal_lsn() - restart_lsn, 0)::bigint, to_jsonb(s) ->> 'failover' = 'false'
FROM pg_replication_slots s WHERE slot_name = $1::text)";

constexpr const char* kSelectPublishedTables = R"(
SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate, to_regclass(format('%I.%I', coalesce(schemaname, '?'), coalesce(tablename, '?')))::oid::bigint
FROM pg_publication LEFT JOIN pg_publication_tables USING (pubname) WHERE pubname = $1::text)";

// pg_publication_tables would wait for every published table while the caller has one locked, and so deadlock with a
// migration. The server ignores the restrictions of a table whose whole schema is published.
constexpr const char* kSelectRestrictions = R"(
SELECT pg_get_expr(prqual, prrelid), attname::text
FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid JOIN pg_class c ON c.oid = prrelid
JOIN pg_attribute ON attrelid = prrelid AND attnum > 0 AND (prattrs IS NULL OR attnum = ANY(prattrs))
WHERE pubname = $1::text AND prrelid = $2::oid AND NOT EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = relnamespace))";

core::Error refuse_table(const TableProblem& problem, std::string* fix) {
  if (fix) *fix = problem.sql;
  return core::invalid_argument(problem.text + problem.sql);
}

core::Error cannot_follow(core::Error error) { return core::with_code(tables::kCannotFollow, std::move(error)); }

std::string query_key(std::string sql, const std::vector<pg::Value>& values) {
  for (const auto& value : values) sql.append(1, '\0').append(value.bytes);
  return sql;
}

TableProblem identity_problem(const std::string& table, std::string_view virtual_column, std::string_view statements) {
  const std::string effect = ", so publishing it would make the application's UPDATEs and DELETEs fail. ";
  if (virtual_column.empty())
    return {table + " has no replica identity" + effect + "Add a primary key that is not deferrable, or run: ",
            std::string(statements)};
  return {table + " has the virtual generated column " + pg::quoted_name(virtual_column) +
              " and no key as its replica identity" + effect + "Make sure that it has a primary key, and run: ",
          "ALTER TABLE " + table + " REPLICA IDENTITY DEFAULT"};
}

Result<void> check_partitions(Catalog& catalog, const CapturedTable& table, std::string* fix) {
  FLEXI_TRY(const auto rows, catalog.ask(kSelectUnsuitablePartition, {pg::number(table.oid)}));
  if (rows.size() == 0) return core::ok();
  const auto partition = "the partition " + std::string(rows.text(0, 0)) + " of " + table.quoted();
  if (rows.integer(0, 1) == 0)
    return cannot_follow(core::invalid_argument(partition +
                                                " is unlogged or foreign, so its changes are not in the WAL"));
  return cannot_follow(refuse_table(
      {partition + " has another replica identity than its table. Give the table a primary key and all of "
                   "them REPLICA IDENTITY DEFAULT, or run: ",
       std::string(rows.text(0, 2))},
      fix));
}

/// A single snapshot needs no key, so it reads such a table as if it had none.
Result<void> check_generated_key(CapturedTable& table, TableUse use) {
  const auto generated = std::ranges::find_if(table.key, [&table](auto& column) {
    return std::ranges::count(table.columns, column, &RelationColumn::name) == 0;
  });
  if (generated == table.key.end()) return core::ok();
  if (use != TableUse::single_snapshot)
    return cannot_follow(core::invalid_argument("the key of " + table.quoted() + " has the generated column \"" +
                                                *generated + "\", which change events leave out"));
  table.key.clear();
  return core::ok();
}

}  // namespace

pg::Value oid_array(std::span<const CapturedTable> tables) {
  std::vector<std::string> oids(tables.size());
  std::ranges::transform(tables, oids.begin(), [](auto& table) { return std::to_string(table.oid); });
  return pg::text_array(oids);
}

Result<void> configure_for_changes(pg::BlockingConnection& connection, std::chrono::milliseconds stall_timeout) {
  pg::Settings settings{{"DateStyle", "ISO"},        {"TimeZone", "UTC"},           {"IntervalStyle", "iso_8601"},
                        {"extra_float_digits", "3"}, {"bytea_output", "hex"},       {"row_security", "off"},
                        {"statement_timeout", "0"},  {"idle_session_timeout", "0"}, {"transaction_timeout", "0"}};
  // The planner overestimates recursive catalog queries, and would spend far longer compiling than running them.
  settings["jit"] = "off";
  settings.merge(pg::stall_limits(stall_timeout));
  return connection.configure(settings, kCatalogTimeout);
}

core::Error with_server_words(core::Error error) {
  if (pg::is_from_server(error)) error = core::unavailable(error.detail);
  return error;
}

Result<Catalog> Catalog::open(const TableAddress& address, const std::function<bool()>& interrupted,
                              std::chrono::milliseconds stall_timeout) {
  Catalog catalog;
  FLEXI_TRY(catalog.connection_, connect(address, interrupted));
  FLEXI_TRY(configure_for_changes(*catalog.connection_, stall_timeout));
  FLEXI_TRY(const auto version,
            catalog.ask("SELECT current_setting('server_version_num')::int / 10000, pg_is_in_recovery()"));
  catalog.major_version_ = static_cast<int>(version.integer(0, 0));
  catalog.is_standby_ = version.integer(0, 1) != 0;
  return catalog;
}

Result<pg::Rows> Catalog::ask(const std::string& sql, const std::vector<pg::Value>& values) {
  if (const auto known = answers_.find(query_key(sql, values)); known != answers_.end()) return known->second;
  auto rows = connection_->ask(sql, values, kCatalogTimeout);
  return rows ? std::move(rows) : with_server_words(std::move(rows).error());
}

Result<pg::Rows> Catalog::ask_prepared(const pg::BoundStatement& query) {
  if (const auto known = answers_.find(query_key(query.sql, query.values)); known != answers_.end())
    return known->second;
  auto answers = connection_->ask_prepared({&query, 1}, kCatalogTimeout);
  if (!answers) return with_server_words(std::move(answers).error());
  return std::move(answers.value().at(0));
}

Result<void> Catalog::run(const std::string& sql) {
  auto rows = connection_->run(sql, kCatalogTimeout);
  if (!rows) return with_server_words(std::move(rows).error());
  return core::ok();
}

Result<void> Catalog::with_answers(std::span<const pg::BoundStatement> queries,
                                   const std::function<Result<void>()>& work) {
  constexpr std::chrono::milliseconds kTimePerQuery{100};
  if (queries.empty()) return work();
  auto answers = connection_->ask_prepared(queries, kCatalogTimeout + std::ssize(queries) * kTimePerQuery);
  if (!answers) return with_server_words(std::move(answers).error());
  for (std::size_t i = 0; i < queries.size(); ++i)
    answers_[query_key(queries[i].sql, queries[i].values)] = std::move(answers.value()[i]);
  auto result = work();
  answers_.clear();
  return result;
}

std::vector<pg::BoundStatement> Catalog::table_queries(const std::string& quoted, std::uint32_t oid, TableUse use) {
  std::vector<pg::BoundStatement> queries{{select_captured_table(), {pg::text(quoted)}}};
  for (const auto* sql : {kSelectCapturedFingerprint, kSelectPublishedColumns, kSelectKey})
    queries.push_back({sql, {pg::number(oid)}});
  if (use == TableUse::changes) queries.push_back({kSelectUnpublishable, {pg::text_array({std::to_string(oid)})}});
  return queries;
}

Result<void> Catalog::check_wal_level() {
  FLEXI_TRY(const auto rows, ask("SELECT current_setting('wal_level')"));
  if (is_standby_)
    return cannot_follow(core::unavailable("the server is a standby: changes are read from the primary"));
  if (rows.text(0, 0) == "logical") return core::ok();
  // These providers allow no ALTER SYSTEM.
  FLEXI_TRY(const auto flag,
            ask("SELECT name FROM unnest('{rds.logical_replication,cloudsql.logical_decoding}'::text[]) name WHERE "
                "current_setting(name, true) IS NOT NULL"));
  const auto remedy =
      flag.size() > 0
          ? "Turn on " + std::string(flag.text(0, 0)) + " in the provider's settings, and restart the server"
          : "To fix it, run this and restart the server: ALTER SYSTEM SET wal_level = logical";
  return cannot_follow(core::invalid_argument("the server's wal_level is " + std::string(rows.text(0, 0)) + ". " +
                                              remedy));
}

Result<CapturedTable> Catalog::table(const std::string& quoted, TableUse use, std::string* fix) {
  FLEXI_TRY(const auto rows, ask(select_captured_table(), {pg::text(quoted)}));
  if (rows.size() == 0)
    return core::not_found("there is no table " + quoted +
                           " (names are case-sensitive; write schema.table for another schema)");
  CapturedTable table{static_cast<std::uint32_t>(rows.integer(0, 0)), std::string(rows.text(0, 1)),
                      std::string(rows.text(0, 2)), rows.text(0, 3) == "p", rows.integer(0, 5) != 0};
  table.estimated_rows = static_cast<std::uint64_t>(rows.integer(0, 9));
  table.is_used_as_type = rows.integer(0, 10) > 0;
  const auto name = table.quoted();
  if (rows.text(0, 3) != "r" && !table.is_partitioned)
    return core::invalid_argument(name + " is not a table: name the tables that it reads");
  const bool is_logged = rows.text(0, 4) == "p";
  if (!is_logged && is_standby_) return core::invalid_argument(name + " is unlogged, so only the primary has its rows");
  if (!is_logged && use != TableUse::single_snapshot)
    return cannot_follow(refuse_table({name + " writes no WAL. To fix it: ", "ALTER TABLE " + name + " SET LOGGED"},
                                      fix));
  if (rows.integer(0, 6) == 0)
    return refuse_table({"the role may not read " + name + ". To fix it: ",
                         "GRANT SELECT ON " + name + " TO " + pg::quoted_name(rows.text(0, 7))},
                        fix);
  FLEXI_TRY(table.fingerprint, fingerprint(table.oid));
  if (use == TableUse::changes) {
    FLEXI_TRY(const auto problems, unpublishable({table.oid}));
    if (!problems.empty()) return cannot_follow(refuse_table(problems.begin()->second, fix));
  }
  if (rows.integer(0, 8) != 0)
    return refuse_table({"row-level security would hide rows of " + name + ". To fix it: ",
                         "ALTER ROLE " + pg::quoted_name(rows.text(0, 7)) + " BYPASSRLS"},
                        fix);
  FLEXI_TRY(use == TableUse::changes && table.is_partitioned ? check_partitions(*this, table, fix) : core::ok());
  FLEXI_TRY(const auto columns, ask(kSelectPublishedColumns, {pg::number(table.oid)}));
  for (int row = 0; row < columns.size(); ++row)
    table.columns.push_back({.name = std::string(columns.text(row, 0)),
                             .type = static_cast<std::uint32_t>(columns.integer(row, 1)),
                             .modifier = static_cast<std::int32_t>(columns.integer(row, 2))});
  FLEXI_TRY(table.key, key_of(table.oid));
  FLEXI_TRY(check_generated_key(table, use));
  return table;
}

Result<std::vector<std::string>> Catalog::key_of(std::uint32_t table) {
  FLEXI_TRY(const auto rows, ask_prepared({kSelectKey, {pg::number(table)}}));
  std::vector<std::string> key;
  for (int row = 0; row < rows.size(); ++row) key.emplace_back(rows.text(row, 0));
  return key;
}

Result<std::set<std::string>> Catalog::generated_columns(std::uint32_t table) {
  FLEXI_TRY(const auto rows,
            ask("SELECT attname::text FROM pg_attribute WHERE attrelid = $1::oid AND attgenerated <> ''",
                {pg::number(table)}));
  std::set<std::string> names;
  for (int row = 0; row < rows.size(); ++row) names.emplace(rows.text(row, 0));
  return names;
}

Result<std::string> Catalog::fingerprint(std::uint32_t table) {
  FLEXI_TRY(const auto rows, ask(kSelectCapturedFingerprint, {pg::number(table)}));
  return std::string(rows.text(0, 0));
}

Result<bool> Catalog::is_unaltered(const CapturedTable& table) {
  FLEXI_TRY(const auto rows,
            ask_prepared({std::string(kSelectCapturedFingerprint) + ", to_regclass($2::text)::oid = $1::oid",
                          {pg::number(table.oid), pg::text(table.quoted())}}));
  return rows.text(0, 0) == table.fingerprint && rows.integer(0, 1) != 0;
}

Result<bool> Catalog::have_same_names(std::span<const CapturedTable> tables) {
  std::vector<std::string> names(tables.size());
  std::ranges::transform(tables, names.begin(), &CapturedTable::quoted);
  constexpr const char* kSelect =
      "SELECT FROM unnest($1::text[], $2::text[]) t(name, id) WHERE to_regclass(name)::oid IS DISTINCT FROM id::oid";
  FLEXI_TRY(const auto renamed, ask(kSelect, {pg::text_array(names), oid_array(tables)}));
  return renamed.size() == 0;
}

Result<std::map<std::uint32_t, TableProblem>> Catalog::unpublishable(const std::vector<std::uint32_t>& tables) {
  std::vector<std::string> oids(tables.size());
  std::ranges::transform(tables, oids.begin(), [](auto oid) { return std::to_string(oid); });
  FLEXI_TRY(const auto rows, ask(kSelectUnpublishable, {pg::text_array(oids)}));
  std::map<std::uint32_t, TableProblem> problems;
  for (int row = 0; row < rows.size(); ++row)
    problems.emplace(static_cast<std::uint32_t>(rows.integer(row, 0)),
                     identity_problem(std::string(rows.text(row, 1)), rows.text(row, 2), rows.text(row, 3)));
  return problems;
}

Result<ValueType> Catalog::type(std::uint32_t oid) {
  if (const auto known = types_.find(oid); known != types_.end()) return known->second;
  FLEXI_TRY(const auto rows, ask("SELECT typbasetype::bigint, CASE WHEN typoutput = 'array_out'::regproc AND typdelim "
                                 "= ',' THEN typelem::bigint END FROM pg_type WHERE oid = $1::oid",
                                 {pg::number(oid)}));
  ValueType found{ValueType::kind_of(oid)};
  if (const auto base = rows.size() > 0 ? rows.integer(0, 0) : 0; base != 0) {
    FLEXI_TRY(found, type(static_cast<std::uint32_t>(base)));
  } else if (rows.size() > 0 && !rows.is_null(0, 1)) {
    FLEXI_TRY(const auto element, type(static_cast<std::uint32_t>(rows.integer(0, 1))));
    if (!element.is_array) found = {element.kind, true};
  }
  return types_[oid] = found;
}

Result<std::optional<SlotState>> Catalog::slot(const std::string& name) {
  FLEXI_TRY(const auto rows, ask(kSelectSlot, {pg::text(name)}));
  if (rows.size() == 0) return std::optional<SlotState>();
  return std::optional(SlotState{.is_ours = rows.integer(0, 0) != 0,
                                 .is_lost = rows.integer(0, 1) != 0,
                                 .reader_pid = rows.integer(0, 2),
                                 .confirmed = parse_lsn(rows.text(0, 3)),
                                 .retained_bytes = static_cast<std::uint64_t>(rows.integer(0, 4)),
                                 .lacks_failover = rows.integer(0, 5) != 0});
}

Result<void> Catalog::check_free_slots(int count) {
  FLEXI_TRY(const auto rows,
            ask("SELECT current_setting('max_replication_slots')::int, count(*) FROM pg_replication_slots"));
  if (rows.integer(0, 1) + count <= rows.integer(0, 0)) return core::ok();
  return cannot_follow(core::unavailable(
      "all replication slots are in use. Drop one with `flexiconnect slots`, or restart the "
      "server after: ALTER SYSTEM SET max_replication_slots = " +
      std::to_string(rows.integer(0, 1) + 10)));
}

Result<std::optional<std::set<std::uint32_t>>> Catalog::published_tables(const std::string& publication) {
  FLEXI_TRY(const auto rows, ask(kSelectPublishedTables, {pg::text(publication)}));
  std::optional<std::set<std::uint32_t>> tables;
  if (rows.size() == 0) return tables;
  if (rows.integer(0, 0) == 0)
    return core::invalid_argument("the publication omits some kinds of changes. To fix it: ALTER PUBLICATION " +
                                  pg::quoted_name(publication) + " SET (publish = 'insert, update, delete, truncate')");
  tables.emplace();
  for (int row = 0; row < rows.size(); ++row)
    if (!rows.is_null(row, 1)) tables->insert(static_cast<std::uint32_t>(rows.integer(row, 1)));
  return tables;
}

Result<void> Catalog::restrict_all(std::span<CapturedTable> tables, const std::string& publication) {
  if (major_version_ < 15) return core::ok();
  std::vector<pg::BoundStatement> queries;
  for (const auto& table : tables)
    queries.push_back({kSelectRestrictions, {pg::text(publication), pg::number(table.oid)}});
  return with_answers(queries, [&]() -> Result<void> {
    for (auto& table : tables) {
      FLEXI_TRY(restrict(table, publication));
    }
    return core::ok();
  });
}

Result<void> Catalog::restrict(CapturedTable& table, const std::string& publication) {
  if (major_version_ < 15 || publication.empty()) return core::ok();
  FLEXI_TRY(const auto rows, ask_prepared({kSelectRestrictions, {pg::text(publication), pg::number(table.oid)}}));
  if (rows.size() == 0) return core::ok();
  table.row_filter = rows.text(0, 0);
  std::set<std::string_view> published;
  for (int row = 0; row < rows.size(); ++row) published.insert(rows.text(row, 1));
  std::erase_if(table.columns, [&published](auto& column) { return !published.contains(column.name); });
  return core::ok();
}

}  // namespace flexi::connectors::postgres
