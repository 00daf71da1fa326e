// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/staged_table.hpp"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>

#include "connectors/adbc/old_table.hpp"
#include "runtime/values/numbers.hpp"
#include "tables/sync/text_times.hpp"
#include "tables/sync/unequal_rows.hpp"

namespace flexi::connectors::adbc {

using core::Result;

StagedTable::StagedTable(Session& session, const Tables& tables)
    : session_(session), vendor_(session.vendor()), staged_(tables.staged), content_(tables.content) {
  const auto &table = tables.table, &stage = tables.stage;
  const auto literal = [](const std::string& text) { return "'" + boost::replace_all_copy(text, "'", "''") + "'"; };
  parts_ = {{"table", table.sql(vendor_)},        {"table_text", literal(table.sql(vendor_))},
            {"stage", stage.sql(vendor_)},        {"stage_text", literal(stage.sql(vendor_))},
            {"name", vendor_.quote(table.table)}, {"name_text", literal(table.table)},
            {"count", std::string(vendor_.count)}};
  key_ = {.table = table.sql(vendor_), .staged = stage.sql(vendor_)};
  for (const auto& column : staged_.columns) add_column(column);
  const auto& partition = content_.survey.partition;
  parts_["is_own"] = partition_condition(partition, tables.old_columns, vendor_);
  parts_["elsewhere"] =
      "CASE WHEN " + partition_condition(partition, tables.old_columns, vendor_, "t.") + " THEN 0 ELSE 1 END";
  // Unlike OR, CASE does not nest deeper with each column. It is 0 for an equal row, and 2 for a superseded one.
  parts_["difference"] = "CASE WHEN 1 = 0 THEN 1 " + when_superseded() + parts_["difference"] + " ELSE 0 END";
  parts_["differs"] = parts_["difference"] + " = 1";
}

std::string StagedTable::when_superseded() {
  const auto* column = column_of_field(staged_.columns, content_.version_field);
  if (!column || !column->is_given || column->was_empty) return {};
  const auto type = column->type.family();
  if (!column->keeps_values() || !(rows::holds_dates(type) || rows::holds_numbers(type))) {
    unordered_version_ = column->type.name;
    return {};
  }
  const Placeholders sides{{"old", old_value(*column, StoredType::of(column->type, vendor_))},
                           {"new", "s." + vendor_.column(column->type.name)}};
  const bool has_times_as_text = rows::holds_dates(type) && !vendor_.as_tagged.empty();
  const auto is_newer = has_times_as_text ? tables::is_later_text_time("{old}", "{new}") : "{old} > {new}";
  return fill("WHEN " + is_newer + " OR ({new} IS NULL AND {old} IS NOT NULL) THEN 2 ", sides);
}

bool StagedTable::needs_other_type(const LoadColumn& column) const {
  return column.is_retyped() &&
         StoredType::of(*column.old_type, vendor_).sql != StoredType::of(column.type, vendor_).sql;
}

std::string StagedTable::old_value(const LoadColumn& column, const StoredType& stored) const {
  if (!column.old_type || (column.was_empty && column.is_retyped())) return "CAST(NULL AS " + stored.sql + ")";
  const auto value = "t." + vendor_.column(column.type.name);
  // Where a column takes any value, a cast would cut a date down to its year.
  const bool needs_cast = needs_other_type(column) && (vendor_.as_tagged.empty() || stored.type.kind == Kind::text);
  return needs_cast ? "CAST(" + value + " AS " + stored.sql + ")" : value;
}

void StagedTable::add_column(const LoadColumn& column) {
  const auto extend = [this](std::string_view list, const std::string& item, const char* separator = ", ") {
    auto& text = parts_[list];
    text.append(text.empty() ? "" : separator).append(item);
  };
  const auto stored = StoredType::of(column.type, vendor_);
  const auto comparable = [&stored](const std::string& value) {
    return fill(stored.column->comparable, {{"value", value}});
  };
  const auto name = vendor_.column(column.type.name), old = old_value(column, stored);
  const Placeholders sides{{"old", comparable(old)}, {"new", comparable("s." + name)}};
  extend("columns", name);
  extend("values", "s." + name);
  extend("old_values", old);
  extend("assignments", name + " = s." + name);
  if (!column.old_type) additions_.push_back(sql("ALTER TABLE {table} ADD ") + name + " " + stored.sql);
  const bool is_stamp = &column == column_of_field(staged_.columns, content_.stamp_field);
  identity_.push_back(is_stamp ? "CASE WHEN " + name + " IS NULL THEN 1 ELSE 0 END" : comparable(name));
  if (content_.is_probe && !column.is_given) return;
  if (is_stamp) return extend("difference", "WHEN " + old + " IS NULL THEN 1", " ");
  if (!tables::has_name(staged_.key, column.type.name))
    return extend("difference", "WHEN " + (column.keeps_values() ? fill(vendor_.differs, sides) : "1 = 1") + " THEN 1",
                  " ");
  const bool stores_times_as_text = !vendor_.as_tagged.empty();
  const auto kind = stored.type.kind;
  const bool is_text = kind == Kind::text || (rows::holds_dates(stored.type.family()) && stores_times_as_text);
  key_.columns.push_back({column.type.name, old, "s." + name, is_text});
  parts_.emplace("first_key", name);
  extend("key", "t." + name);
  extend("key_groups", "t." + name);
  if (comparable(name) != name) extend("key_groups", comparable("t." + name));
  extend("matches", fill("{old} = {new}", sides), " AND ");
}

Result<std::optional<std::string>> StagedTable::find_repeated_key(Side side) {
  const auto rest = sql("{key} FROM ") + parts_.at(side == Side::table ? "table" : "stage") +
                    sql(" AS t GROUP BY {key_groups} HAVING {count} > 1");
  FLEXI_TRY(const auto rows, session_.select(fill(vendor_.first_rows, {{"rest", rest}, {"count", "1"}})));
  return rows.empty() ? std::nullopt : std::optional(tables::comma_separated(rows.front()));
}

Result<void> StagedTable::compare(tables::Comparison& comparison) {
  constexpr auto kCountMatches =
      "SELECT flexiconnect_differs, flexiconnect_elsewhere, {count} AS n FROM (SELECT {difference} AS "
      "flexiconnect_differs, {elsewhere} AS flexiconnect_elsewhere FROM {table} AS t JOIN {stage} AS s ON {matches}) "
      "AS d GROUP BY flexiconnect_differs, flexiconnect_elsewhere";
  FLEXI_TRY(const auto groups, session_.select(sql(kCountMatches)));
  auto& changes = comparison.changes;
  for (const auto& group : groups) {
    const auto count = runtime::parse_int64(group.at(2));
    if (!count) return core::invalid_argument("the driver has returned no count");
    const bool is_updated = group[0] == "1", is_elsewhere = group[1] == "1";
    if (is_updated) changes.updated += *count;
    else if (group[0] == "0") changes.unchanged += *count;
    else changes.superseded += *count;
    if (is_elsewhere) comparison.matched_elsewhere += *count;
    if (is_elsewhere && is_updated) comparison.moved += *count;
  }
  changes.inserted = staged_.count - changes.updated - changes.unchanged - changes.superseded;
  comparison.unordered_version = unordered_version_;
  return core::ok();
}

Result<bool> StagedTable::has_equal_rows() {
  if (!additions_.empty() || std::ranges::any_of(staged_.columns, &LoadColumn::is_retyped)) return false;
  FLEXI_TRY(const auto count,
            session_.count(tables::unequal_rows(identity_, sql("{table} WHERE {is_own}"), parts_.at("stage"))));
  return count == 0;
}

Result<void> StagedTable::copy_winning_rows(const TableName& to) {
  const auto insert = "INSERT INTO " + to.sql(vendor_) + sql(" ({columns}) ");
  FLEXI_TRY(session_.execute(insert + sql("SELECT {values} FROM {stage} AS s LEFT JOIN {table} AS t ON {matches} "
                                          "WHERE t.{first_key} IS NULL OR {differs}")));
  return session_.execute(insert + sql("SELECT {old_values} FROM {table} AS t JOIN {stage} AS s ON {matches} "
                                       "WHERE NOT ({differs})"));
}

Result<void> StagedTable::stage_kept_rows(std::int64_t count, bool by_key) {
  if (count == 0) return core::ok();
  auto insert = sql("INSERT INTO {stage} ({columns}) SELECT {old_values} FROM {table} AS t ");
  insert += by_key ? sql("LEFT JOIN {stage} AS s ON {matches} WHERE s.{first_key} IS NULL") : "WHERE 1 = 1";
  if (content_.mode != tables::LoadMode::keep) insert += sql(" AND {elsewhere} = 1");
  FLEXI_TRY(session_.execute(insert));
  FLEXI_TRY(const auto total, session_.count(parts_.at("stage")));
  if (total != staged_.count + count) return core::unavailable("somebody else has written it meanwhile");
  return core::ok();
}

Result<void> StagedTable::refuse_cascades() {
  if (vendor_.cascades.empty()) return core::ok();
  FLEXI_TRY(const auto keys, session_.count(sql(vendor_.cascades)));
  if (keys == 0) return core::ok();
  return core::conflict(
      "a foreign key would pass its deletes on to another table: remove its ON DELETE, or add --keep");
}

bool StagedTable::can_change_in_place(const tables::SyncChanges& changes) const {
  if (std::ranges::any_of(staged_.columns, std::bind_front(&StagedTable::needs_other_type, this))) return false;
  if (vendor_.has_transactions) return true;
  if (!additions_.empty() || changes.deleted > 0) return false;
  return changes.inserted + changes.updated == 0 || (!changes.key.empty() && !vendor_.upsert.empty());
}

Result<void> StagedTable::change_in_place(const tables::SyncChanges& changes) {
  const bool has_key = !changes.key.empty();
  auto statements = additions_;
  if (changes.deleted > 0)
    statements.push_back(has_key ? sql(vendor_.delete_absent) + sql(" AND {is_own}")
                                 : sql("DELETE FROM {table} WHERE {is_own}"));
  if (has_key && changes.inserted + changes.updated > 0) {
    for (const auto statement : vendor_.upsert) statements.push_back(sql(statement));
  } else if (changes.inserted > 0 || !statements.empty()) {
    // Even without rows, so that the change fails if another run has dropped the staging table.
    statements.push_back(sql("INSERT INTO {table} ({columns}) SELECT {values} FROM {stage} AS s") +
                         (has_key ? " WHERE 1 = 0" : ""));
  }
  return statements.empty() ? core::ok() : session_.execute_together(statements);
}

Result<void> StagedTable::replace() {
  Session::Texts statements;
  for (const auto statement : vendor_.replace) statements.push_back(sql(statement));
  return session_.execute_together(statements);
}

}  // namespace flexi::connectors::adbc
