// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/row_schema.hpp"

#include <algorithm>
#include <utility>

#include "connectors/postgres/column_types.hpp"
#include "rows/parsed_schemas.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kRowSchemaTimeout{30};

/// Follows domains, and one array, down to the base types.
constexpr const char* kSelectResultTypes = R"(
WITH RECURSIVE resolved(place, depth, declared, type, is_array) AS (
  SELECT place, 0, format_type(type::oid, modifier::int), type::oid, false FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS given(type, modifier, place)
  UNION ALL
  SELECT place, depth + 1, declared, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, is_array OR typtype <> 'd'
  FROM resolved JOIN pg_type t ON t.oid = type WHERE typtype = 'd' OR (NOT is_array AND typoutput = 'array_out'::regproc AND typdelim = ','))
SELECT DISTINCT ON (place) declared, type::bigint, is_array FROM resolved ORDER BY place, depth DESC)";

/// The columns, with those of the best key first. A key does not cover inheritance children.
constexpr const char* kSelectRowKey = R"(
SELECT nspname::text, attname::text, attnum, array_position((
  SELECT conkey FROM pg_constraint WHERE conrelid = c.oid AND contype IN ('p', 'u') AND NOT (relkind = 'r' AND relhassubclass)
    AND NOT EXISTS (SELECT FROM pg_attribute k WHERE k.attrelid = c.oid AND k.attnum = ANY (conkey) AND NOT k.attnotnull)
  ORDER BY contype, conname LIMIT 1), attnum)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
WHERE c.oid = to_regclass($1::text) ORDER BY 4)";

}  // namespace

Result<void> RowSchema::refresh(pg::BlockingConnection& connection, const std::string& from,
                                const TableAddress& address) {
  FLEXI_TRY(auto described, connection.columns_of("SELECT * FROM " + from + " AS t LIMIT 0", kRowSchemaTimeout));
  if (described == described_) return core::ok();
  FLEXI_TRY(const auto answers, connection.ask_all(queries(described, address), kRowSchemaTimeout));
  return read(std::move(described), answers, address);
}

std::vector<pg::BoundStatement> RowSchema::queries(const std::vector<pg::ResultColumn>& described,
                                                   const TableAddress& address) {
  std::vector<std::string> oids, modifiers;
  for (const auto& column : described) {
    oids.push_back(std::to_string(column.type));
    modifiers.push_back(std::to_string(column.modifier));
  }
  std::vector<pg::BoundStatement> statements{{kSelectResultTypes, {pg::text_array(oids), pg::text_array(modifiers)}}};
  if (!address.table.empty()) statements.push_back({kSelectRowKey, {pg::text(address.table)}});
  return statements;
}

Result<void> RowSchema::read(std::vector<pg::ResultColumn> described, std::span<const pg::Rows> answers,
                             const TableAddress& address) {
  *this = {};
  described_ = std::move(described);
  FLEXI_TRY(read_types(answers[0], address));
  if (!address.table.empty()) read_key(answers[1]);
  text_ = schema_.str();
  return core::ok();
}

Result<void> RowSchema::read_types(const pg::Rows& types, const TableAddress& address) {
  schema_ = {.engine = "postgresql", .table = address.plain};
  for (int row = 0; row < types.size(); ++row) {
    const auto& name = described_[schema_.columns.size()].name;
    if (schema_.find(name))
      return core::invalid_argument("the query has two columns named " + pg::quoted_name(name) +
                                    ": rename one with AS");
    const auto base = static_cast<std::uint32_t>(types.integer(row, 1));
    const bool is_array = types.integer(row, 2) != 0;
    if (common_type(base) == rows::Type::json && !is_array) json_columns_.push_back(schema_.columns.size());
    schema_.columns.push_back({.name = name,
                               .type = common_type(base),
                               .is_array = is_array,
                               .native_type = std::string(types.text(row, 0))});
    value_types_.push_back({.kind = ValueType::kind_of(base), .is_array = is_array});
  }
  return core::ok();
}

void RowSchema::read_key(const pg::Rows& rows) {
  for (int row = 0; row < rows.size(); ++row) {
    schema_.schema = rows.text(row, 0);
    if (!rows.is_null(row, 3)) schema_.key.emplace_back(rows.text(row, 1));
    for (const auto name = rows.text(row, 1); auto& column : schema_.columns)
      if (column.name == name) column.number = rows.integer(row, 2);
  }
}

void RowSchema::omit(std::span<const std::string> names) {
  if (names.empty()) return;
  const auto whole = std::exchange(*this, {});
  schema_ = whole.schema_;
  schema_.columns.clear();
  if (std::ranges::find_first_of(schema_.key, names) != schema_.key.end()) schema_.key.clear();
  for (std::size_t i = 0; i < whole.described_.size(); ++i) {
    if (std::ranges::count(names, whole.described_[i].name) > 0) continue;
    if (std::ranges::count(whole.json_columns_, i) > 0) json_columns_.push_back(described_.size());
    described_.push_back(whole.described_[i]);
    schema_.columns.push_back(whole.schema_.columns[i]);
    value_types_.push_back(whole.value_types_[i]);
  }
  text_ = schema_.str();
}

std::string_view RowSchema::text(std::string_view json_nulls) {
  if (!json_nulls.contains('1')) return text_;
  if (json_nulls == last_nulls_) return text_with_nulls_;
  auto marked = schema_;
  for (std::size_t i = 0; i < json_nulls.size(); ++i)
    if (json_nulls[i] == '1')
      marked.objects.push_back({.kind = std::string(rows::kJsonNullKind),
                                .name = schema_.columns[json_columns_[i]].name,
                                .definition = ""});
  last_nulls_ = json_nulls;
  return text_with_nulls_ = marked.str();
}

}  // namespace flexi::connectors::postgres
