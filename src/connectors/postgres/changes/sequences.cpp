// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/sequences.hpp"

#include "connectors/postgres/definition.hpp"
#include "connectors/postgres/existing_tables.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::size_t kSequencesPerQuery = 100;

/// The last column is used for a sequence that the role may not read. It continues after the numeric columns that own
/// the sequence or call it in their defaults.
const std::string kSelectSequences = R"(
SELECT nspname::text, relname::text, c.oid::regclass::text, 'AS ' || seqtypid::regtype || ' ' || )" +
                                     std::string(kSequenceOptions) + R"(,
       CASE WHEN deptype = 'i' THEN format('pg_get_serial_sequence(%L, %L)', refobjid::regclass, attname) END, refobjid IS NULL,
       refobjid = ANY($1::text[]::oid[]) OR c.oid IN (
         SELECT u.refobjid FROM pg_attrdef d JOIN pg_depend u ON u.classid = d.tableoid AND u.objid = d.oid WHERE adrelid = ANY($1::text[]::oid[])),
       has_sequence_privilege(seqrelid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE'), quote_ident(current_user),
       CASE WHEN NOT (has_sequence_privilege(seqrelid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE')) THEN (
         SELECT format('(SELECT coalesce(%s(n)::bigint, %s), count(n) > 0 FROM (%s) used(n)) s(last_value, is_called)',
           CASE WHEN seqincrement > 0 THEN 'max' ELSE 'min' END, seqstart,
           string_agg(format('SELECT %1$s(%2$I) FROM %3$s WHERE %2$I BETWEEN %4$s AND %5$s',
             CASE WHEN seqincrement > 0 THEN 'max' ELSE 'min' END, a.attname, a.attrelid::regclass,
             CASE WHEN seqincrement > 0 THEN seqstart ELSE seqmin END, CASE WHEN seqincrement > 0 THEN seqmax ELSE seqstart END), ' UNION ALL '))
         FROM (SELECT pg_depend.refobjid, pg_depend.refobjsubid UNION
               SELECT adrelid, adnum FROM pg_attrdef d JOIN pg_depend u ON u.classid = d.tableoid AND u.objid = d.oid
               WHERE u.refclassid = c.tableoid AND u.refobjid = c.oid) users(relation, number)
         JOIN pg_attribute a ON (a.attrelid, a.attnum) = (relation, number) JOIN pg_type t ON t.oid = a.atttypid
         WHERE relation = ANY($1::text[]::oid[]) AND coalesce(nullif(typbasetype, 0), t.oid) IN (20, 21, 23, 1700) HAVING count(*) > 0) END
FROM pg_sequence s JOIN pg_class c ON c.oid = seqrelid JOIN pg_namespace n ON n.oid = relnamespace
LEFT JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = c.oid AND deptype IN ('a', 'i', 'e')
LEFT JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid WHERE relpersistence <> 't' ORDER BY c.oid)";

constexpr const char* kSelectExistingTables = R"(
SELECT array_agg(oid ORDER BY oid)::text FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm', 'f')
AND relpersistence <> 't' HAVING count(*) BETWEEN 1 AND 10000)";

}  // namespace

core::Result<void> add_existing_tables(Capture& capture, rows::Schema& settled) {
  FLEXI_TRY(const auto found, capture.catalog.ask(kSelectExistingTables));
  if (found.size() > 0) settled.objects.push_back({kExistingTablesKind, "", std::string(found.text(0, 0))});
  return core::ok();
}

core::Result<std::vector<rows::NativeObject>> read_sequences(Capture& capture) {
  FLEXI_TRY(const auto rows, capture.catalog.ask(kSelectSequences, {oid_array(capture.tables)}));
  std::vector<rows::NativeObject> objects;
  std::vector<std::string> queries;
  std::size_t readable = 0;
  for (int row = 0; row < rows.size(); ++row) {
    if (rows.integer(row, 6) == 0 &&
        (rows.integer(row, 5) == 0 || !capture.selection.contains(rows.text(row, 0), rows.text(row, 1))))
      continue;
    const std::string name(rows.text(row, 2)), schema = pg::quoted_name(rows.text(row, 0));
    const bool is_identity = !rows.is_null(row, 4);
    if (!is_identity) {
      objects.push_back({.kind = "schema", .name = schema, .definition = "CREATE SCHEMA " + schema});
      objects.push_back({.kind = "sequence", .name = name, .definition = std::string(rows.text(row, 3))});
    }
    const bool uses_column = rows.integer(row, 7) == 0 && capture.is_single_snapshot && !rows.is_null(row, 9);
    if (uses_column) {
      capture.intake.report_notice("the role may not read " + name +
                                   ", so it continues after its column's highest value");
    } else if (rows.integer(row, 7) == 0) {
      objects.push_back({.kind = "unreadable",
                         .name = name,
                         .definition = "GRANT SELECT ON " + name + " TO " + std::string(rows.text(row, 8))});
      continue;
    }
    auto& query = readable++ % kSequencesPerQuery == 0 ? queries.emplace_back() : queries.back().append(" UNION ALL ");
    query += "SELECT " + quoted_literal(is_identity ? std::string(rows.text(row, 4)) : quoted_literal(name)) +
             ", last_value || ', ' || is_called FROM " + (uses_column ? std::string(rows.text(row, 9)) : name);
  }
  for (const auto& query : queries) {
    FLEXI_TRY(const auto values, capture.catalog.ask(query));
    for (int row = 0; row < values.size(); ++row)
      objects.push_back({.kind = "value",
                         .name = std::string(values.text(row, 0)),
                         .definition = std::string(values.text(row, 1))});
  }
  return objects;
}

}  // namespace flexi::connectors::postgres
