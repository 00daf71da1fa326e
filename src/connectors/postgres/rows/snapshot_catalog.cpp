// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/snapshot_catalog.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::minutes kSnapshotCatalogTimeout{30};

/// As the server describes the result of `SELECT *`, in which a domain has its base type. A column that was dropped and
/// added again has a new number.
constexpr const char* kSelectResultColumns = R"(
WITH RECURSIVE given AS (
  SELECT place, c.oid, relkind::text, relkind = 'r' AND relhassubclass AS has_children, relpages + coalesce(
    (SELECT sum(p.relpages) FROM pg_inherits JOIN pg_class p ON p.oid = inhrelid WHERE inhparent = c.oid), 0) AS pages
  FROM unnest($1::text[]) WITH ORDINALITY AS wanted(name, place) JOIN pg_class c ON c.oid = to_regclass(nullif(name, ''))),
resolved(place, number, name, type, modifier, is_required) AS (
  SELECT place, attnum, attname::text, atttypid, atttypmod, attnotnull FROM given JOIN pg_attribute ON attrelid = given.oid
  WHERE attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT place, number, name, typbasetype, typtypmod, is_required FROM resolved JOIN pg_type t ON t.oid = type WHERE typtype = 'd')
SELECT place, relkind, has_children, pages::bigint, name, type::bigint, modifier::bigint,
  ROW(number, is_required, ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid IN (type, typelem) ORDER BY enumsortorder))::text
FROM resolved JOIN given USING (place) JOIN pg_type t ON t.oid = type WHERE typtype <> 'd' ORDER BY place, number)";

/// Without indexes and the catalog.
constexpr const char* kSelectLockedTables = R"(
SELECT relation FROM pg_locks
WHERE pid = pg_backend_pid() AND locktype = 'relation' AND relation >= 16384 AND pg_get_indexdef(relation) IS NULL)";

/// The catalog's tables show the snapshot, and these functions the present. A table that was truncated or rewritten has
/// another file, and one that has taken another's place has another name or parent.
/// Source: PostgreSQL manual, "Concurrency Control", "Caveats"
constexpr const char* kIsMigrated = R"(
c.oid IS NULL OR pg_relation_filenode(c.oid) <> relfilenode
OR (pg_identify_object_as_address('pg_class'::regclass, c.oid, 0)).object_names
   <> ARRAY[(SELECT nspname::text FROM pg_namespace n WHERE n.oid = relnamespace), relname::text]
OR (relkind = 'p' AND ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid) WHERE level = 1 ORDER BY 1) <> ARRAY(
    SELECT inhrelid FROM pg_inherits i WHERE inhparent = c.oid AND NOT to_jsonb(i) @> '{"inhdetachpending": true}' ORDER BY 1)))";

}  // namespace

Result<std::vector<std::optional<DescribedRelation>>> describe_relations(pg::BlockingConnection& connection,
                                                                         std::span<const ScannedRelation> relations) {
  std::vector<std::string> names;
  for (const auto& relation : relations) names.push_back(relation.address.table);
  FLEXI_TRY(const auto rows, connection.ask(kSelectResultColumns, {pg::text_array(names)}, kSnapshotCatalogTimeout));
  std::vector<std::optional<DescribedRelation>> described(relations.size());
  std::vector<std::vector<pg::ResultColumn>> columns(relations.size());
  for (int row = 0; row < rows.size(); ++row) {
    const auto index = static_cast<std::size_t>(rows.integer(row, 0) - 1);
    if (!described.at(index)) {
      described[index] = {.kind = rows.text(row, 1).front(),
                          .has_children = rows.integer(row, 2) != 0,
                          .pages = rows.integer(row, 3)};
    }
    described[index]->definition += rows.text(row, 7);
    columns[index].push_back({.name = std::string(rows.text(row, 4)),
                              .type = static_cast<std::uint32_t>(rows.integer(row, 5)),
                              .modifier = static_cast<int>(rows.integer(row, 6))});
  }
  std::vector<pg::BoundStatement> queries;
  std::vector<std::size_t> first_query;
  for (std::size_t i = 0; i < relations.size(); ++i) {
    first_query.push_back(queries.size());
    if (described[i])
      std::ranges::move(RowSchema::queries(columns[i], relations[i].address), std::back_inserter(queries));
  }
  if (queries.empty()) return described;
  FLEXI_TRY(const auto answers, connection.ask_all(queries, kSnapshotCatalogTimeout));
  for (std::size_t i = 0; i < relations.size(); ++i) {
    if (!described[i]) continue;
    const auto own = std::span(answers).subspan(first_query[i]);
    FLEXI_TRY(described[i]->schema.read(std::move(columns[i]), own, relations[i].address));
  }
  return described;
}

std::string select_migrated(const TableAddress& address, const DescribedRelation& relation) {
  const bool is_plain = relation.kind == 'r' && !relation.has_children;
  const auto oid = quoted_literal(address.table) + "::regclass";
  const auto bytes = is_plain ? "pg_relation_size(" + oid + ")" : std::to_string(relation.pages) + " * 8192::bigint";
  return "SELECT EXISTS (SELECT FROM (" + (is_plain ? "SELECT " + oid + "::oid" : kSelectLockedTables) +
         ") AS locked(oid) LEFT JOIN pg_class c ON c.oid = locked.oid WHERE " + kIsMigrated + "), " + bytes;
}

}  // namespace flexi::connectors::postgres
