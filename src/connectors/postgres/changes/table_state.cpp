// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/table_state.hpp"

#include <algorithm>

#include "connectors/postgres/definition.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::postgres {

namespace {

// f  the table's file, which TRUNCATE, VACUUM FULL and rewrites replace
// a  the version of a column's definition; flag: existing rows got a value when it was added
// d  a dropped column
// c  a column as the stream describes it
// r  anything else on which rows depend: the key, a generation expression, the name and fields of a type, the entry in
// the publication p  a partition; flag: it was attached or truncated. ATTACH updates all user columns, but no system
// column e  an enum label; flag: within a composite or range type o  indexes, constraints, defaults and parents, and
// the names and sequences to which they refer
const std::string kSelectFacts = R"(
WITH RECURSIVE roots AS (SELECT oid AS root, relfilenode, relreplident FROM pg_class WHERE oid = ANY($1::text[]::oid[])),
tree(root, member, attached_by) AS (
  SELECT root, root, '' FROM roots UNION ALL
  SELECT root, inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON inhparent = member JOIN pg_class c ON c.oid = inhrelid WHERE relispartition),
columns AS (SELECT root, a.xmin AS version, attnum, attname, atttypid, atttypmod, attgenerated, attisdropped FROM roots JOIN pg_attribute a ON attrelid = root AND attnum > 0),
types(root, number, type, is_nested) AS (
  SELECT root, attnum, atttypid, false FROM columns WHERE atttypid >= 16384 UNION
  SELECT root, number, part, is_nested OR typtype IN ('c', 'r') FROM types JOIN pg_type t ON t.oid = type, LATERAL ()" +
                                 std::string(kTypeParts) + R"() p(part) WHERE part >= 16384),
published AS (SELECT prrelid AS root, r.oid, string_to_array(translate(to_jsonb(r) ->> 'prattrs', '[],', ''), ' ') AS numbers
              FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $2::text AND prrelid IN (SELECT root FROM roots)),
mentioned(root, relation, number) AS (
  SELECT root, indexrelid, 0 FROM roots JOIN pg_index ON indrelid = root UNION
  SELECT root, inhparent, 0 FROM roots JOIN pg_inherits ON inhrelid = root UNION
  SELECT root, confrelid, unnest(confkey) FROM roots JOIN pg_constraint ON conrelid = root UNION
  SELECT root, refobjid, 0 FROM roots JOIN pg_attrdef d ON adrelid = root JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid UNION
  SELECT root, objid, refobjsubid FROM roots JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = root JOIN pg_sequence ON seqrelid = objid),
facts(root, kind, number, id, text, flag) AS (
  SELECT root, 'f', 0, 0::oid, relfilenode::text, false FROM roots UNION ALL
  SELECT root, 'a', attnum, 0, version::text, attgenerated <> '' OR (root, attname) IN (
    SELECT root, attname FROM tree JOIN pg_attribute ON attrelid = member AND atthasmissing) FROM columns UNION ALL
  SELECT root, 'd', attnum, 0, '', false FROM columns WHERE attisdropped UNION ALL
  SELECT root, 'c', attnum, 0, concat_ws(' ', atttypid, atttypmod, attname), false FROM columns LEFT JOIN published USING (root)
  WHERE NOT attisdropped AND attgenerated = '' AND coalesce(attnum::text = ANY(numbers), true) UNION ALL
  SELECT root, 'r', 0, 0, oid::text, false FROM published UNION ALL
  SELECT root, 'r', 0, 0, concat_ws(' ', indkey, indimmediate, CASE relreplident WHEN 'f' THEN indexrelid END), false
  FROM roots JOIN pg_index ON indrelid = root AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END UNION ALL
  SELECT root, CASE attgenerated WHEN '' THEN 'o' ELSE 'r' END, attnum, 0, oid::text, false FROM columns JOIN pg_attrdef ON adrelid = root AND adnum = attnum UNION ALL
  SELECT root, 'r', number, 0, concat_ws(' ', attnum, attname, atttypid), false FROM types JOIN pg_type t ON t.oid = type JOIN pg_attribute ON attrelid = typrelid UNION ALL
  SELECT root, 'p', 0, member, concat_ws(' ', attached_by, relfilenode, relnamespace, relname), relfilenode NOT IN (0, member) OR NOT EXISTS (
    SELECT FROM pg_attribute a JOIN pg_attribute s USING (attrelid) WHERE attrelid = member AND a.attnum > 0 AND s.attnum = -1 AND a.xmin = s.xmin AND a.cmin = s.cmin)
  FROM tree JOIN pg_class c ON c.oid = member WHERE member <> root UNION ALL
  SELECT root, 'e', number, oid, enumlabel::text, is_nested FROM types JOIN pg_enum ON enumtypid = type UNION ALL
  SELECT root, 'o', 0, 0, concat_ws(' ', indexrelid, indisvalid), false FROM roots JOIN pg_index ON indrelid = root UNION ALL
  SELECT root, 'o', 0, 0, k.xmin::text, false FROM roots JOIN pg_constraint k ON conrelid = root UNION ALL
  SELECT root, 'o', 0, 0, k.xmin::text, false FROM types JOIN pg_constraint k ON contypid = type UNION ALL
  SELECT root, 'o', 0, 0, typnotnull::text, false FROM types JOIN pg_type t ON t.oid = type UNION ALL
  SELECT root, 'r', number, 0, concat_ws(' ', typnamespace::regnamespace, typname), false FROM types JOIN pg_type t ON t.oid = type UNION ALL
  SELECT root, 'o', 0, 0, concat_ws(' ', relation, relnamespace::regnamespace, relname, (SELECT attname FROM pg_attribute WHERE attrelid = relation AND attnum = number),
                                    (SELECT s.xmin FROM pg_sequence s WHERE seqrelid = relation)), false FROM mentioned JOIN pg_class c ON c.oid = relation)
SELECT root::bigint, kind, number, id::bigint, text, flag FROM facts ORDER BY 1, 2, 3, 4, text COLLATE "C")";

}  // namespace

core::Result<std::map<std::uint32_t, TableState>> TableState::read(Catalog& catalog,
                                                                   std::span<const CapturedTable> tables,
                                                                   const std::string& publication) {
  std::map<std::uint32_t, TableState> states;
  for (const auto& table : tables) states[table.oid];
  constexpr std::size_t kPlannedTables = 10;  // the server's assumption about an array that it does not know yet
  const pg::BoundStatement query{kSelectFacts, {oid_array(tables), pg::text(publication)}};
  FLEXI_TRY(const auto rows,
            tables.size() <= kPlannedTables ? catalog.ask_prepared(query) : catalog.ask(query.sql, query.values));
  for (int row = 0; row < rows.size(); ++row)
    states[static_cast<std::uint32_t>(rows.integer(row, 0))]
        .facts_.push_back({.kind = rows.text(row, 1).front(),
                           .column = static_cast<std::uint64_t>(rows.integer(row, 2)),
                           .oid = static_cast<std::uint64_t>(rows.integer(row, 3)),
                           .text = std::string(rows.text(row, 4)),
                           .flag = rows.integer(row, 5) != 0});
  return states;
}

std::uint64_t TableState::digest(std::string_view kinds, const TableVersion& limits) const {
  std::string text;
  for (const auto& fact : facts_)
    if (kinds.contains(fact.kind) && fact.column <= limits.last_column && fact.oid <= limits.last_oid)
      text.append(fact.text).push_back('\0');
  return runtime::murmur64(text);
}

std::uint64_t columns_digest(const std::vector<RelationColumn>& columns) {
  std::string text;
  for (const auto& column : columns)
    text.append(std::to_string(column.type) + " " + std::to_string(column.modifier) + " " + column.name)
        .push_back('\0');
  return runtime::murmur64(text);
}

TableVersion TableState::version() const {
  TableVersion version;
  for (const auto& fact : facts_) {
    version.last_column = std::max(version.last_column, fact.column);
    version.last_oid = std::max(version.last_oid, fact.oid);
    version.dropped_columns += fact.kind == 'd';
  }
  version.file = digest("f", version);
  version.attributes = digest("a", version);
  version.columns = digest("c", version);
  version.rows = digest("rpe", version);
  version.objects = digest("o", version);
  return version;
}

std::string_view TableState::silent_change_since(const TableVersion& earlier) const {
  const auto now = version();
  if (now.file != earlier.file && now.attributes != earlier.attributes) return "ALTER TABLE may have rewritten it";
  // The stream names columns but does not number them, so it cannot tell a column from an earlier one of that name.
  if (now.last_column != earlier.last_column && now.dropped_columns != earlier.dropped_columns)
    return "columns were both added and dropped";
  if (digest("rpe", earlier) != earlier.rows) return "its key, a partition, a type or its publication has changed";
  for (const auto& fact : facts_) {
    if (fact.kind == 'a' && fact.flag && fact.column > earlier.last_column)
      return "a new column has a value in existing rows";
    if (fact.kind == 'p' && fact.flag && fact.oid > earlier.last_oid) return "a partition was attached or truncated";
  }
  return {};
}

bool TableState::has_partition(std::uint32_t oid) const {
  return std::ranges::any_of(facts_, [oid](auto& fact) { return fact.kind == 'p' && fact.oid == oid; });
}

std::map<std::uint32_t, TableState::Labels> TableState::labels(const TableVersion& version) const {
  std::map<std::uint64_t, std::uint32_t> types;
  std::map<std::uint32_t, Labels> by_type;
  for (const auto& fact : facts_) {
    if (fact.kind == 'c') types[fact.column] = static_cast<std::uint32_t>(std::stoul(fact.text));
    if (fact.kind != 'e' || fact.flag) continue;
    auto& labels = by_type[types[fact.column]];
    if (fact.oid <= version.last_oid) labels.insert(fact.text);
  }
  return by_type;
}

}  // namespace flexi::connectors::postgres
