// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/queued_inserts.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "connectors/sqlite/row_block.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

/// No catalog lists the checks, so that word counts anywhere in the statement.
constexpr const char* kHasRowRules = R"(
SELECT 1 FROM sqlite_schema WHERE tbl_name = ?1 COLLATE NOCASE AND (type <> 'table' OR sql NOT LIKE 'CREATE TABLE%)'
  OR upper(sql) GLOB '*[^A-Z_]CHECK[^A-Z_]*'))";

}  // namespace

Result<bool> takes_any_row(Session& session, const Table& table) {
  const auto may_refuse = [](const Column& column) { return column.is_required || column.is_generated; };
  if (!table.key.empty() || std::ranges::any_of(table.columns, may_refuse)) return false;
  FLEXI_TRY(const auto has_rules, session.run(kHasRowRules, {text_value(table.name)}));
  return has_rules == 0;
}

/// A statement of several rows opens the table and finds its end only once.
Result<void> QueuedInserts::Rows::insert(const Session::Run& run) const {
  constexpr std::size_t kValuesPerStatement = 256;
  auto unread = block.view();
  auto left = count;
  for (const auto group : {kValuesPerStatement / width, std::size_t{1}}) {
    if (group == 0 || left < group) continue;
    auto statement = sql;
    for (std::size_t i = 1; i < group; ++i) statement.append(", ").append(sql, sql.rfind('('));
    for (std::vector<Value> values(group * width); left >= group; left -= group) {
      take_from_block(unread, values);
      auto inserted = run(statement, values);
      if (inserted) continue;
      inserted.error().code = tables::kUnknownRow;
      return inserted.error();
    }
  }
  return core::ok();
}

Result<void> QueuedInserts::add(const std::string& sql, std::span<const Value> row) {
  if (sql != rows_.sql) {
    FLEXI_TRY(flush());
    rows_.sql = sql;
    rows_.width = row.size();
  }
  if (rows_.block.size() >= kRowBlockBytes) {
    const auto full = std::make_shared<const Rows>(std::exchange(rows_, {.sql = sql, .width = row.size()}));
    FLEXI_TRY(session_.run_in_background([full](const Session::Run& run) { return full->insert(run); }));
    rows_.block.reserve(2 * kRowBlockBytes);
  }
  append_to_block(rows_.block, row);  // so flush() has a row, and waits for the background
  ++rows_.count;
  return core::ok();
}

Result<void> QueuedInserts::flush() {
  if (rows_.count == 0) return core::ok();
  auto inserted = rows_.insert([this](auto& sql, auto values) { return session_.run(sql, values); });
  rows_.count = 0;
  rows_.block.clear();
  return inserted;
}

}  // namespace flexi::connectors::sqlite
