// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/merge_dialect.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "connectors/postgres/database_identity.hpp"
#include "connectors/postgres/inherited_rows.hpp"
#include "connectors/postgres/migrations/table_registry.hpp"
#include "connectors/postgres/write/cursor_table.hpp"
#include "connectors/postgres/write/publications.hpp"
#include "connectors/postgres/write/stored_rows.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr const char* kSyncStateColumns = " (name text PRIMARY KEY, state text NOT NULL)";

constexpr const char* kSelectStateRow = R"(
SELECT home, parts[cardinality(parts)], to_regnamespace(quote_ident(home)),
       to_regclass(quote_ident(home) || '.flexiconnect_syncs')
FROM parse_ident($1::text) AS parts, coalesce(
  (SELECT nspname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = to_regclass($1::text)),
  parts[cardinality(parts) - 1], current_schema()::text, 'public') AS home)";

constexpr const char* kSelectOtherSpellings = R"(
SELECT place, relname::text FROM unnest($1::text[]) WITH ORDINALITY AS wanted(name, place), parse_ident(name) AS parts, pg_class c
WHERE lower(relname) = lower(parts[cardinality(parts)]) AND relname <> parts[cardinality(parts)]
  AND relkind IN ('r', 'p') AND NOT relispartition
  AND CASE cardinality(parts) WHEN 1 THEN pg_table_is_visible(c.oid) ELSE relnamespace = to_regnamespace(quote_ident(parts[1])) END)";

/// Foreign keys are triggers.
constexpr const char* kSelectPlainTable = R"(
SELECT FROM pg_class WHERE oid = $1::text::regclass AND relkind = 'r'
  AND NOT (relhastriggers OR relhasrules OR relhassubclass OR relrowsecurity))";

/// The tables of $1 with their partitions and children, and the triggers and rules of these, apart from foreign keys.
constexpr const char* kWithTriggers = R"(
WITH RECURSIVE tree(place, depth, member) AS (
  SELECT place, 0, to_regclass(name)::oid FROM unnest($1::text[]) WITH ORDINALITY AS wanted(name, place)
  UNION SELECT place, depth + 1, inhrelid FROM tree JOIN pg_inherits ON inhparent = member),
fired(place, depth, member, kind, name, enabled, body) AS (
  SELECT tree.*, 'TRIGGER', tgname, tgenabled, prosrc || ' ' || replace(encode(tgargs, 'escape'), chr(92) || '000', ' ')
  FROM tree JOIN pg_trigger ON tgrelid = member JOIN pg_proc p ON p.oid = tgfoid WHERE NOT tgisinternal UNION ALL
  SELECT tree.*, 'RULE', rulename, ev_enabled, substring(pg_get_ruledef(r.oid) FROM ' DO .*')
  FROM tree JOIN pg_rewrite r ON ev_class = member AND ev_type <> '1'))";

constexpr const char* kSelectTriggerTexts = "SELECT DISTINCT place, body FROM fired WHERE enabled <> 'D'";

/// A statement that sets each for this run, and one that restores it. Those of a parent also change its partitions.
constexpr const char* kSelectTriggerSwitches = R"(
SELECT format(alteration, CASE WHEN $2::boolean AND enabled IN ('A', 'R') THEN 'ENABLE ALWAYS' ELSE 'DISABLE' END, member::regclass, kind, name),
       format(alteration, CASE enabled WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END, member::regclass, kind, name)
FROM fired, (VALUES ('ALTER TABLE %2$s %1$s %3$s %4$I')) AS form(alteration) ORDER BY depth)";

constexpr const char* kSelectStoredPrograms = R"(
SELECT proname::text, prosrc FROM pg_proc p JOIN pg_language l ON l.oid = prolang
WHERE lanname NOT IN ('internal', 'c') AND pronamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)
UNION SELECT relname::text, proname::text FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid JOIN pg_proc p ON p.oid = tgfoid
WHERE NOT tgisinternal)";

/// A waiting LOCK blocks all later writers, so it steps aside after each attempt. The whole takes about ten seconds.
constexpr const char* kTryLock = R"(BEGIN
  FOR attempt IN 1..10 LOOP
    BEGIN
      PERFORM set_config('lock_timeout', (80 * attempt)::text, true);
      {};
      RETURN;
    EXCEPTION WHEN lock_not_available THEN PERFORM pg_sleep(0.4);
    END;
  END LOOP;
END)";

/// Staged rows must draw no numbers.
constexpr const char* kSelectStagedDefaults = R"(
SELECT string_agg(format('ALTER %I SET DEFAULT %s', attname, pg_get_expr(adbin, adrelid)), ', ')
FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
WHERE adrelid = $1::text::regclass AND attgenerated = '' AND pg_get_expr(adbin, adrelid) NOT LIKE '%nextval(%')";

/// A default may also name a sequence that the column does not own.
constexpr const char* kSelectSequenceUpdates = R"(
SELECT format('SELECT setval(%1$s, max(%2$I)) FROM %3$s HAVING max(%2$I) > coalesce(pg_sequence_last_value(%1$s), %4$s)',
              seqrelid, attname, attrelid::regclass, seqstart::numeric - 1)
FROM pg_attribute JOIN pg_sequence ON seqrelid = coalesce(pg_get_serial_sequence($1::text, attname)::regclass::oid, (
  SELECT refobjid FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid
  WHERE (adrelid, adnum) = (attrelid, attnum) AND refclassid = 'pg_class'::regclass AND refobjid <> adrelid LIMIT 1))
WHERE attrelid = $1::text::regclass AND attname = ANY ($2::text[]) AND seqincrement > 0
  AND atttypid IN ('smallint'::regtype, 'integer'::regtype, 'bigint'::regtype))";

/// @param found by kSelectStateRow
tables::StateRow state_row_of(const pg::Rows& found) {
  const auto schema = pg::quoted_name(found.text(0, 0));
  tables::StateRow row{.table = schema + "." + tables::kSyncStateTable, .name = std::string(found.text(0, 1))};
  if (!found.is_null(0, 3)) return row;
  row.creation = kLockCreation;
  if (found.is_null(0, 2)) row.creation += "; CREATE SCHEMA IF NOT EXISTS " + schema;
  row.creation += "; CREATE TABLE IF NOT EXISTS " + row.table + kSyncStateColumns;
  return row;
}

std::string temporary_table(const std::string& name) { return "CREATE TEMP TABLE " + name + " ON COMMIT DROP AS "; }

bool is_plain_text(const tables::TargetColumn& column) {
  return column.base_type == "text" || column.base_type == "character varying";
}

class PostgresMerge final : public tables::MergeDialect {
 public:
  explicit PostgresMerge(const MergeParts& parts) : parts_(parts) {}

  bool is_server() const override { return true; }

  Result<std::string> server_database() override {
    FLEXI_TRY(const auto found, parts_.session.ask({.sql = kSelectIdentity}));
    return std::string(found.text(0, 0));
  }

  void begin_session() override {
    parts_.session.begin_bulk();
    forget_survey();
  }

  Result<void> end_session() override {
    forget_survey();
    return core::ok();
  }

  Result<void> expect_transaction() override { return parts_.session.guard_session(); }

  /// If one table makes it fail, each is looked up by itself.
  Result<void> prefetch(const tables::Names& names) override {
    std::vector<pg::BoundStatement> queries;
    for (const auto& name : names) queries.push_back({kSelectStateRow, {pg::text(name)}});
    const auto found = parts_.session.ask_all(std::move(queries));
    if (!found) return parts_.session.connection().is_broken() ? Result<void>(found.error()) : core::ok();
    for (std::size_t i = 0; i < names.size(); ++i) state_rows_[names[i]] = state_row_of(found.value()[i]);
    return parts_.catalog.prefetch(names);
  }

  Result<std::vector<tables::Names>> other_spellings(const tables::Names& wanted) override {
    FLEXI_TRY(const auto found, parts_.session.ask({kSelectOtherSpellings, {pg::text_array(wanted)}}));
    std::vector<tables::Names> spellings(wanted.size());
    for (int row = 0; row < found.size(); ++row)
      spellings.at(static_cast<std::size_t>(found.integer(row, 0) - 1)).emplace_back(found.text(row, 1));
    return spellings;
  }

  Result<tables::StateRow> find_state(const std::string& table) override {
    if (const auto known = state_rows_.find(table); known != state_rows_.end()) return known->second;
    FLEXI_TRY(const auto found, parts_.session.ask({kSelectStateRow, {pg::text(table)}}));
    return state_row_of(found);
  }

  Result<void> check_new_state_table(const tables::StateRow& row, const tables::Names& written,
                                     const core::Diagnostics& diagnostics) override {
    return refuse_published_state(parts_.session, {row.table, kSyncStateColumns, written}, diagnostics);
  }

  Result<std::string> mirror_owner(const std::string& table) override {
    FLEXI_TRY(owners_ ? core::ok() : load_owners());
    FLEXI_TRY(const auto row, find_state(table));
    return (*owners_)[row.table.substr(0, row.table.rfind(tables::kSyncStateTable)) + pg::quoted_name(row.name)];
  }

  /// The catalog has just described it.
  Result<tables::Names> primary_key(const tables::TableDefinition&) override { return parts_.catalog.primary_key(); }

  Result<std::string> own_rows(const std::string& table, const tables::Names& written) override {
    if (written.size() == 1 || !parts_.catalog.table().has_children) return std::string();
    const auto all = select_own_rows("ARRAY(SELECT to_regclass(name)::oid FROM unnest($2::text[]) AS name)");
    const auto sql = "SELECT condition FROM (" + all + ") AS own WHERE root = to_regclass($1::text)::oid::text";
    FLEXI_TRY(const auto found, parts_.session.ask({sql, {pg::text(table), pg::text_array(written)}}));
    return std::string(found.size() == 0 ? "" : found.text(0, 0));
  }

  Result<void> allow_long_query() override {
    return defer({"SET LOCAL statement_timeout = 0", "SET LOCAL lock_timeout = '10s'"});
  }

  Result<void> begin_merge(const std::string&, const tables::StateRow& row, tables::Patience patience) override {
    parts_.writes.advances_sequences = true;
    const auto key = "hashtext('flexiconnect sync'), hashtext(" + quoted_literal(row.table + row.name) + ")";
    const bool is_patient = patience == tables::Patience::unlimited;
    if (is_patient) parts_.session.queue("SET LOCAL lock_timeout = 0");
    FLEXI_TRY(defer({"SET LOCAL jit = off", "SET LOCAL work_mem = '64MB'", "SET LOCAL extra_float_digits = 3",
                     "SELECT pg_advisory_xact_lock(" + key + ")", "SELECT FROM pg_class LIMIT 0"}));
    return is_patient ? allow_long_query() : core::ok();
  }

  Result<void> exclude_writers(const std::string& table) override {
    if (parts_.catalog.table().kind == 'v') return core::invalid_argument("a view cannot be replaced: name its table");
    const auto lock = fmt::format("LOCK {} IN EXCLUSIVE MODE", table);
    // The last attempt outlasts the default deadlock_timeout, after which autovacuum gives way.
    FLEXI_TRY(defer({fmt::format("DO {}", quoted_literal(fmt::format(kTryLock, lock))),
                     "SET LOCAL lock_timeout = '1500ms'", lock}));
    return allow_long_query();
  }

  Result<void> prefer_lookups(bool prefers) override {
    const std::string value = prefers ? "off" : "DEFAULT";
    return defer({"SET LOCAL enable_hashjoin = " + value, "SET LOCAL enable_mergejoin = " + value});
  }

  Result<bool> is_plain(const std::string& table) override {
    FLEXI_TRY(const auto found, parts_.session.ask({kSelectPlainTable, {pg::text(table)}}));
    return found.size() > 0;
  }

  Result<tables::Names> trigger_texts(const tables::Names& names) override {
    const auto sql = fmt::format("{} {}", kWithTriggers, kSelectTriggerTexts);
    FLEXI_TRY(const auto found, parts_.session.ask({sql, {pg::text_array(names)}}));
    tables::Names texts(names.size());
    for (int row = 0; row < found.size(); ++row)
      texts.at(static_cast<std::size_t>(found.integer(row, 0) - 1)) += fmt::format("{};", found.text(row, 1));
    return texts;
  }

  Result<std::vector<tables::StoredProgram>> stored_programs() override {
    FLEXI_TRY(const auto found, parts_.session.ask({.sql = kSelectStoredPrograms}));
    std::vector<tables::StoredProgram> programs;
    for (int row = 0; row < found.size(); ++row)
      programs.push_back({std::string(found.text(row, 0)), std::string(found.text(row, 1))});
    return programs;
  }

  bool can_suspend_triggers() const override { return true; }

  /// session_replication_role would need a superuser, and would also turn off the foreign keys.
  Result<tables::Names> suspend_triggers(const std::string& table, tables::TriggerMode mode) override {
    const auto sql = fmt::format("{} {}", kWithTriggers, kSelectTriggerSwitches);
    const auto as_replica = pg::truth(mode == tables::TriggerMode::replica);
    FLEXI_TRY(const auto found, parts_.session.ask({sql, {pg::text_array(tables::Names{table}), as_replica}}));
    tables::Names restores;
    for (int row = 0; row < found.size(); ++row) {
      parts_.session.queue(std::string(found.text(row, 0)));
      restores.emplace_back(found.text(row, 1));
    }
    return restores;
  }

  /// Unlike a join, EXCEPT needs no index while prefer_lookups() holds.
  std::string select_unused(const std::string& update, const std::string& staged) const override {
    return "WITH used AS (" + update + " RETURNING s.ctid AS id) SELECT * FROM " + staged +
           " WHERE ctid = ANY (ARRAY(SELECT ctid FROM " + staged + " EXCEPT SELECT id FROM used))";
  }

  Result<std::string> defer_key(const std::string& table) override {
    FLEXI_TRY(const auto key, parts_.session.ask(RowCatalog::primary_key_query(table)));
    if (key.size() == 0) return std::string();
    FLEXI_TRY(execute("ALTER TABLE " + table + " DROP CONSTRAINT " + pg::quoted_name(key.text(0, 1))));
    return "ALTER TABLE " + table + " ADD " + std::string(key.text(0, 2));
  }

  Result<std::unique_ptr<tables::TargetTable>> open_staging(const std::string& table,
                                                            const tables::Staging& staging) override {
    FLEXI_TRY(parts_.catalog.load());
    FLEXI_TRY(defer({temporary_table(staging.name) + "SELECT * FROM " + table + " WITH NO DATA"}));
    const auto has_default = [](const auto& entry) { return entry.second.has_default; };
    if (std::ranges::any_of(parts_.catalog.table().columns, has_default)) {
      FLEXI_TRY(const auto defaults, parts_.session.ask({kSelectStagedDefaults, {pg::text(table)}}));
      if (!defaults.is_null(0, 0))
        parts_.session.queue("ALTER TABLE " + staging.name + " " + std::string(defaults.text(0, 0)));
    }
    staged_ = parts_.options;
    staged_.create = false;
    staged_.address.table = staging.name;
    return make_row_table(parts_.session, staged_, parts_.catalog, parts_.writes);
  }

  std::unique_ptr<tables::StoredRows> open_stored_rows(const std::string& table, const tables::Staging& staging,
                                                       const tables::SyncSurvey& survey) override {
    return make_stored_rows(parts_, table, staging, survey);
  }

  Result<void> index_staging(const tables::Staging& staging) override {
    tables::Names key;
    for (const auto& name : staging.key) key.push_back(pg::quoted_name(name));
    return defer({"SET LOCAL default_statistics_target = 10",
                  "ANALYZE " + staging.name + " (" + tables::comma_separated(key) + ")"});
  }

  Result<void> advance_sequences(const std::string& table, const tables::Names& columns) override {
    FLEXI_TRY(const auto updates,
              parts_.session.ask({kSelectSequenceUpdates, {pg::text(table), pg::text_array(columns)}}));
    for (int row = 0; row < updates.size(); ++row) {
      FLEXI_TRY(execute(std::string(updates.text(row, 0))));
    }
    return core::ok();
  }

  bool matches_loosely(const tables::TargetColumn& column) const override {
    const auto* stored = parts_.catalog.table().find(column.name);
    return !is_plain_text(column) || !stored || stored->has_own_collation;
  }

  /// Other types have no equality, as json, or one that ignores a difference, as that between 1.0 and 1.00.
  std::string differs(const tables::TargetColumn& column, const std::string& name) const override {
    static const std::set<std::string> kExactTypes{
        "smallint",
        "integer",
        "bigint",
        "boolean",
        "uuid",
        "bytea",
        "date",
        "timestamp with time zone",
        "timestamp without time zone"};
    const auto is_distinct = "t." + name + " IS DISTINCT FROM s." + name;
    if (kExactTypes.contains(column.base_type)) return is_distinct;
    if (is_plain_text(column)) return is_distinct + " COLLATE \"C\"";
    if (column.base_type == "numeric") return is_distinct + " OR scale(t." + name + ") <> scale(s." + name + ")";
    return "record_image_ne(ROW(t." + name + "), ROW(s." + name + "))";
  }

  tables::Names row_identity(const tables::Key& columns) const override {
    tables::Names names;
    for (const auto* column : columns) names.push_back(pg::quoted_name(column->name));
    return {"sha256(textsend(ROW(" + tables::comma_separated(names) + ")::text))"};
  }

  std::string create_temporary(const std::string& name, const std::string&) override { return temporary_table(name); }
  std::string insert_clause() const override { return "OVERRIDING SYSTEM VALUE"; }

 private:
  Result<void> execute(const std::string& sql) {
    FLEXI_TRY(parts_.store.run_long(sql));
    return core::ok();
  }

  Result<void> defer(std::initializer_list<std::string> statements) {
    for (const auto& sql : statements) parts_.session.queue(sql);
    return core::ok();
  }

  Result<void> load_owners() {
    FLEXI_TRY(const auto registry, find_registry(parts_.session.connection()));
    std::map<std::string, std::string> owners;
    if (!registry.empty()) {
      const auto sql = "SELECT name, min(flow) FROM " + registry + " WHERE definition IS NOT NULL GROUP BY name";
      FLEXI_TRY(const auto rows, parts_.session.ask({.sql = sql}));
      for (int row = 0; row < rows.size(); ++row) owners.emplace(rows.text(row, 0), rows.text(row, 1));
    }
    owners_ = std::move(owners);
    return core::ok();
  }

  void forget_survey() {
    state_rows_.clear();
    owners_.reset();
    parts_.catalog.discard_prefetched();
  }

  const MergeParts parts_;
  std::map<std::string, tables::StateRow> state_rows_;        ///< by table
  std::optional<std::map<std::string, std::string>> owners_;  ///< by the quoted schema and name
  WriteOptions staged_;
};

}  // namespace

std::unique_ptr<tables::MergeDialect> make_merge_dialect(const MergeParts& parts) {
  return std::make_unique<PostgresMerge>(parts);
}

}  // namespace flexi::connectors::postgres
