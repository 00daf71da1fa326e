// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/suspensions.hpp"

#include "connectors/postgres/migrations/table_registry.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr const char* kSuspendedColumns =
    " (relation regclass, kind text, name text, cause regclass, definition text, comment text, was_valid boolean, "
    "PRIMARY KEY (relation, kind, name))";

/// In the order of those columns. The keys of partitions go with that of their root.
constexpr const char* kSelectSuspendable = R"(
WITH RECURSIVE tree(member) AS (SELECT $1::oid UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = member),
ancestors(member) AS (
  SELECT $1::oid UNION SELECT inhparent FROM ancestors JOIN pg_inherits ON inhrelid = member
  JOIN pg_class ON pg_class.oid = member AND relispartition),
family AS (TABLE tree UNION TABLE ancestors)
SELECT relation, kind, name, $1::oid, definition, comment, was_valid FROM (
  SELECT conrelid, 'CONSTRAINT', conname::text, regexp_replace(pg_get_constraintdef(oid), ' NOT VALID$', ''),
         obj_description(oid, 'pg_constraint'), convalidated
  FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 AND (conrelid IN (TABLE family) OR confrelid IN (TABLE family))
    AND has_table_privilege(confrelid, 'REFERENCES') UNION ALL
  SELECT tgrelid, 'TRIGGER', tgname, NULL, NULL, false FROM pg_trigger
  WHERE tgrelid IN (TABLE tree) AND tgenabled = 'O' AND NOT tgisinternal UNION ALL
  SELECT ev_class, 'RULE', rulename, NULL, NULL, false FROM pg_rewrite WHERE ev_class IN (TABLE tree) AND ev_enabled = 'O'
) o(relation, kind, name, definition, comment, was_valid)
JOIN pg_class c ON c.oid = relation WHERE relkind IN ('r', 'p') AND pg_has_role(relowner, 'USAGE'))";

constexpr const char* kReturnSuspendingStatements = R"(
ON CONFLICT (relation, kind, name) DO UPDATE SET (cause, definition, comment, was_valid) =
  (EXCLUDED.cause, EXCLUDED.definition, EXCLUDED.comment, s.was_valid OR EXCLUDED.was_valid)
RETURNING format(CASE kind WHEN 'CONSTRAINT' THEN 'ALTER TABLE %s DROP %s %I' ELSE 'ALTER TABLE ONLY %s DISABLE %s %I' END,
                 relation, kind, name))";

/// The members of Suspensions::Entry. A partitioned table cannot have a key that is NOT VALID.
constexpr const char* kSelectSuspendedEntries = R"(
SELECT format('%I of %s', name, relation), format(' WHERE (relation::oid, kind, name) = (%s, %L, %L)', c.oid, kind, name),
  CASE WHEN (kind, name) IN (SELECT 'TRIGGER', tgname FROM pg_trigger WHERE tgrelid = c.oid AND tgenabled = 'D' UNION ALL
                             SELECT 'RULE', rulename FROM pg_rewrite WHERE ev_class = c.oid AND ev_enabled = 'D')
       THEN format('ALTER TABLE ONLY %s ENABLE %s %I', relation, kind, name)
       WHEN k.oid IS NULL AND definition IS NOT NULL
       THEN concat(format('ALTER TABLE %s ADD CONSTRAINT %I %s', relation, name, definition),
                   CASE WHEN relkind = 'r' OR NOT was_valid THEN ' NOT VALID' END,
                   format('; COMMENT ON CONSTRAINT %I ON %s IS ', name, relation) || quote_literal(comment)) END,
  CASE WHEN was_valid AND (k.oid IS NOT NULL OR definition IS NOT NULL)
       THEN format('ALTER TABLE %s VALIDATE CONSTRAINT %I', relation, name) END, definition IS NULL,
  (SELECT nspname::text FROM pg_namespace WHERE oid = relnamespace), relname::text
FROM own JOIN pg_class c ON c.oid = relation LEFT JOIN pg_constraint k ON (conrelid, conname, contype) = (c.oid, name, 'f')
ORDER BY 1)";

}  // namespace

struct Suspensions::Entry {
  std::string subject;
  std::string where;                 ///< selects its row
  std::string creation, validation;  ///< empty: it needs none
  bool is_recorded_in_place;
  std::string table;  ///< as MirroredTable::name
};

Result<bool> Suspensions::has_table() {
  return session_.is_true("has_table_privilege(to_regclass($1::text), 'DELETE')", {pg::text(table_)});
}

Result<void> Suspensions::suspend(std::int64_t table) {
  const std::vector<pg::Value> oid{pg::number(table)};
  FLEXI_TRY(const bool has_any, session_.is_true("EXISTS (" + std::string(kSelectSuspendable) + ")", oid));
  if (!has_any) return core::ok();
  FLEXI_TRY(session_.run("CREATE TABLE IF NOT EXISTS " + table_ + kSuspendedColumns));
  FLEXI_TRY(const auto path, session_.ask("SELECT current_setting('search_path')"));
  FLEXI_TRY(session_.run("SET LOCAL search_path = ''"));  // so that definitions name their schemas
  FLEXI_TRY(const auto statements,
            session_.ask("INSERT INTO " + table_ + " AS s" + kSelectSuspendable + kReturnSuspendingStatements, oid));
  FLEXI_TRY(session_.ask("SELECT set_config('search_path', $1::text, true)", {pg::text(std::string(path.text(0, 0)))}));
  for (int row = 0; row < statements.size(); ++row) {
    FLEXI_TRY(session_.run(std::string(statements.text(row, 0))));
  }
  session_.findings.push_back({"constraints-suspended"_code,
                               "foreign keys and triggers are off for all writers of the mirrored tables, until a run "
                               "with --once, --drain or --cut-over ends",
                               table_ + " lists them"});
  return core::ok();
}

Result<std::vector<Suspensions::Entry>> Suspensions::select(const std::string& action) {
  std::vector<Entry> entries;
  FLEXI_TRY(const bool exists, has_table());
  if (!exists) return entries;
  const auto own =
      "WITH own AS (SELECT * FROM " + table_ + " WHERE cause IN (SELECT to_regclass(name) FROM " + registry_ +
      " WHERE starts_with(flow, $1::text)) OR NOT EXISTS (SELECT FROM pg_class WHERE oid = cause))";
  FLEXI_TRY(const auto rows, session_.ask(own + kSelectSuspendedEntries, {pg::text(action + " of ")}));
  for (int row = 0; row < rows.size(); ++row) {
    const auto cell = [&](int column) { return std::string(rows.text(row, column)); };
    entries.push_back({cell(0), cell(1), cell(2), cell(3), rows.integer(row, 4) != 0,
                       pg::quoted_name(cell(5)) + "." + pg::quoted_name(cell(6))});
  }
  return entries;
}

Result<std::string> Suspensions::put_back(const Entry& entry) {
  if (entry.validation.empty()) return session_.attempt(entry.creation + "; DELETE FROM " + table_ + entry.where);
  if (entry.is_recorded_in_place) return std::string();
  return session_.attempt(entry.creation + "; UPDATE " + table_ + " SET definition = NULL" + entry.where);
}

Result<void> Suspensions::reinstate(const std::string& action) {
  FLEXI_TRY(const auto entries, select(action));
  for (const auto& entry : entries) {
    FLEXI_TRY(put_back(entry));  // restore() reports a refusal that lasts
  }
  return core::ok();
}

Result<void> Suspensions::restore(const std::string& action, const std::set<std::string>& dropped) {
  FLEXI_TRY(const auto entries, select(action));
  for (const auto& entry : entries) {
    FLEXI_TRY(auto reason, put_back(entry));
    const bool validates = reason.empty() && !entry.validation.empty();
    if (validates) {
      FLEXI_TRY(reason, session_.attempt(entry.validation + "; DELETE FROM " + table_ + entry.where));
    }
    if (reason.empty()) continue;
    if (dropped.contains(entry.table)) {
      FLEXI_TRY(session_.run("DELETE FROM " + table_ + entry.where));
      continue;
    }
    session_.findings.push_back({"definition-incomplete"_code, entry.subject + " is not restored (" + reason + ")",
                                 "Remove the cause, and run: " + (validates ? entry.validation : entry.creation)});
  }
  return core::ok();
}

Result<std::map<std::string, std::vector<std::string>>> Suspensions::dropped_keys() {
  std::map<std::string, std::vector<std::string>> keys;
  FLEXI_TRY(const bool exists, has_table());
  if (!exists) return keys;
  FLEXI_TRY(const auto rows,
            session_.ask("SELECT (" + std::string(kSelectRegisteredName) + " WHERE c.oid = relation), name FROM " +
                         table_ + " WHERE definition IS NOT NULL"));
  for (int row = 0; row < rows.size(); ++row)
    keys[std::string(rows.text(row, 0))].push_back(pg::quoted_name(rows.text(row, 1)));
  return keys;
}

}  // namespace flexi::connectors::postgres
