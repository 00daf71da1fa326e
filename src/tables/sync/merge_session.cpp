// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/merge_session.hpp"

#include <cstdlib>

#include "tables/write/stall_timeout.hpp"

namespace flexi::tables {

using core::Result;

std::string both_conditions(const std::string& one, const std::string& other) {
  return one.empty() || other.empty() ? one + other : one + " AND " + other;
}

std::string own_rows_of(const std::string& table, const std::string& condition) {
  return condition.empty() ? table : "(SELECT * FROM " + table + " AS t WHERE " + condition + ") AS own";
}

Names names_of_key(const Key& key) {
  Names names;
  for (const auto* column : key) names.push_back(column->name);
  return names;
}

Result<void> MergeSession::execute(const std::string& sql) {
  FLEXI_TRY(replacing.run_long(sql));
  return core::ok();
}

Result<std::int64_t> MergeSession::count(const std::string& from) {
  const auto sql =
      "SELECT " + store.text_expression({.name = "n"}) + " FROM (SELECT count(*) AS n FROM " + from + ") c";
  FLEXI_TRY(const auto digits, replacing.run_long(sql));
  return static_cast<std::int64_t>(std::strtoll(digits.value_or("").c_str(), nullptr, 10));
}

Result<std::vector<std::int64_t>> MergeSession::numbers(const Names& expressions, const std::string& from) {
  Names named, texts;
  for (const auto& expression : expressions) {
    const auto name = "n" + std::to_string(named.size());
    named.push_back(expression + " AS " + name);
    texts.push_back(store.text_expression({.name = name}));
  }
  const auto sql = "SELECT " + comma_separated(texts) + " FROM (SELECT " + comma_separated(named) +
                   (from.empty() ? "" : " FROM " + from) + ") c";
  FLEXI_TRY(const auto rows, store.select_texts(sql, static_cast<int>(texts.size())));
  std::vector<std::int64_t> values;
  for (const auto& digits : rows.at(0)) values.push_back(std::strtoll(digits.c_str(), nullptr, 10));
  return values;
}

Result<bool> MergeSession::exists(const std::string& from) {
  FLEXI_TRY(const auto found, replacing.run_long("SELECT '1' FROM " + from + " LIMIT 1"));
  return found.has_value();
}

std::string MergeSession::quoted(const Names& columns, const std::string& prefix) const {
  Names names;
  for (const auto& column : columns) names.push_back(prefix + store.quote(column));
  return comma_separated(names);
}

Result<std::optional<std::string>> MergeSession::find_repeated_key(const std::string& from, const Key& key) {
  Names values;
  std::string is_set = "true";
  for (const auto* column : key) {
    values.push_back(store.text_expression(*column));
    is_set += " AND " + store.quote(column->name) + " IS NOT NULL";
  }
  const auto sql = "SELECT " + comma_separated(values) + " FROM " + from + " WHERE " + is_set + " GROUP BY " +
                   quoted(names_of_key(key)) + " HAVING count(*) > 1 LIMIT 1";
  FLEXI_TRY(const auto rows, store.select_texts(sql, static_cast<int>(key.size())));
  return rows.empty() ? std::nullopt : std::optional(comma_separated(rows.front()));
}

Result<void> MergeSession::keep_alive(TargetTable* writer) {
  const auto now = std::chrono::steady_clock::now();
  if (now < kept_alive_at_ + kWriteKeepAliveInterval) return core::ok();
  kept_alive_at_ = now;
  FLEXI_TRY(writer ? writer->flush() : core::ok());
  return execute("SELECT 1");
}

Result<void> MergeSession::replay(rows::RowSpool& rows, const LoadContext& context, const rows::VisitRows& visit) {
  return rows.replay([&](std::span<const rows::Row> batch) -> Result<void> {
    FLEXI_TRY(keep_alive(nullptr));
    FLEXI_TRY(context.may_continue());
    return visit(batch);
  });
}

Result<bool> MergeSession::finish_writes() {
  FLEXI_TRY(const auto counts, store.finish_writes());
  const bool has_dropped = counts.dropped > dropped_rows_;
  dropped_rows_ = counts.dropped;
  return has_dropped;
}

Result<SyncState> MergeSession::load_state(const StateRow& row) {
  if (!row.creation.empty()) return SyncState();
  FLEXI_TRY(const auto text,
            replacing.run_long("SELECT state FROM " + row.table + " WHERE name = " + store.text_literal(row.name)));
  if (!text) return SyncState();
  return SyncState::parse(*text);
}

Result<std::map<std::string, std::string>> MergeSession::load_state_texts(const std::string& table,
                                                                          const Names& names) {
  Names literals;
  for (const auto& name : names) literals.push_back(store.text_literal(name));
  const auto sql = "SELECT name, state FROM " + table + " WHERE name IN (" + comma_separated(literals) + ")";
  FLEXI_TRY(const auto rows, store.select_texts(sql, 2));
  std::map<std::string, std::string> texts;
  for (const auto& cells : rows) texts[cells[0]] = cells[1];
  return texts;
}

Result<std::vector<SyncState>> MergeSession::load_states(const StateRow& row) {
  std::vector<SyncState> states;
  if (!row.creation.empty()) return states;
  FLEXI_TRY(const auto rows, store.select_texts("SELECT state FROM " + row.table + " ORDER BY name", 1));
  for (const auto& cells : rows) {
    FLEXI_TRY(states.emplace_back(), SyncState::parse(cells.front()));
  }
  return states;
}

Result<void> MergeSession::save_state(const StateRow& row, const SyncState& state, const SyncState& stored) {
  const auto name = store.text_literal(row.name), text = store.text_literal(state.str());
  if (stored.run == 0) return defer("INSERT INTO " + row.table + " (name, state) VALUES (" + name + ", " + text + ")");
  return defer("UPDATE " + row.table + " SET state = " + text + " WHERE name = " + name);
}

std::string MergeSession::condition_of(const Partition& partition, const TableDefinition& table) const {
  if (!partition.is_set()) return {};
  const auto* column = table.column_of(partition.column, /*creates=*/true);
  if (!column) return kNoRowsCondition;
  const auto name = "t." + store.quote(column->name), text = store.text_literal(partition.value);
  if (column->keeps_value_types && partition.value_type() == Type::integer)
    return name + " IN (" + text + ", " + partition.value + ")";
  return partition.condition(name, column->rules.type, text);
}

std::string MergeSession::surveyed_rows(const std::string& table, const SyncSurvey& survey) const {
  const auto is_in_partition = survey.definition ? condition_of(survey.partition, *survey.definition) : "";
  return own_rows_of(store.names_of(table).sql, both_conditions(survey.condition, is_in_partition));
}

}  // namespace flexi::tables
