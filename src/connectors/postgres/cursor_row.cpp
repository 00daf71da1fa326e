// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/cursor_row.hpp"

#include <algorithm>

#include "core/timestamp.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kCursorTimeout{3'500};

std::string cursor_table_of(const Table& table) { return pg::quoted_name(table.schema) + ".flexiconnect_cursors"; }
constexpr const char* kCursorColumns =
    " (writer text PRIMARY KEY, last_offset bigint NOT NULL, accepted_until bigint NOT NULL)";

}  // namespace

Result<pg::Rows> ask_about_cursors(Table& table, const std::string& sql, const std::vector<pg::Value>& values) {
  auto rows = table.connection->ask(sql, values, kCursorTimeout);
  if (const auto name = cursor_table_of(table); !rows && table.connection->state() == "42501")
    rows.error().message = "the role may not keep its position in " + name +
                           ". To fix it, with the role's name for ROLE: CREATE TABLE IF NOT EXISTS " + name +
                           kCursorColumns + "; GRANT SELECT, INSERT, UPDATE ON " + name + " TO ROLE";
  return rows;
}

Result<std::string> ensure_cursor_table(Table& table) {
  auto name = cursor_table_of(table);
  FLEXI_TRY(const auto missing, ask_about_cursors(table, "SELECT to_regclass($1::text) IS NULL", {pg::text(name)}));
  if (missing.integer(0, 0) != 0) {
    FLEXI_TRY(ask_about_cursors(table, "CREATE TABLE " + name + kCursorColumns, {}));
  }
  return name;
}

Result<void> check_cursor_privileges(Table& table, const TableAddress& address) {
  if (!table.connection->run("BEGIN", kCursorTimeout)) return core::ok();
  const auto loaded = CursorRow::load(table, "probe");
  const bool is_denied = !loaded && table.connection->state() == "42501";
  if (!table.connection->is_broken()) (void)table.connection->run("ROLLBACK", kCursorTimeout);
  if (is_denied) return about(address, core::permission_denied(loaded.error().message, loaded.error().detail));
  return core::ok();
}

Result<CursorRow> CursorRow::load(Table& table, std::string_view writer) {
  CursorRow cursor;
  cursor.writer_ = writer;
  FLEXI_TRY(cursor.table_, ensure_cursor_table(table));
  const auto sql = "INSERT INTO " + cursor.table_ +
                   " VALUES ($1::text, -1, 0) ON CONFLICT (writer) DO UPDATE SET writer = EXCLUDED.writer RETURNING "
                   "last_offset, accepted_until";
  FLEXI_TRY(const auto row, ask_about_cursors(table, sql, {pg::text(cursor.writer_)}));
  cursor.loaded_ = {.last_offset = row.integer(0, 0), .accepted_until = row.integer(0, 1)};
  return cursor;
}

Result<tables::WriterCursors> CursorRow::load_rows(Table& table, const std::string& prefix) const {
  const auto sql = "SELECT writer, last_offset, accepted_until FROM " + table_ + " WHERE strpos(writer, $1::text) = 1";
  FLEXI_TRY(const auto rows, ask_about_cursors(table, sql, {pg::text(prefix)}));
  tables::WriterCursors cursors;
  for (int row = 0; row < rows.size(); ++row)
    cursors[std::string(rows.text(row, 0))] = {.last_offset = rows.integer(row, 1),
                                               .accepted_until = rows.integer(row, 2)};
  return cursors;
}

Result<void> CursorRow::advance(Table& table, std::span<const core::Outgoing> records) const {
  const auto latest = std::ranges::max_element(records, {}, &core::Outgoing::accepted_at)->accepted_at;
  FLEXI_TRY(table.connection->ask("INSERT INTO " + table_ +
                                      " AS c VALUES ($1::text, $2::bigint, $3::bigint) ON CONFLICT (writer) DO UPDATE "
                                      "SET last_offset = EXCLUDED.last_offset,"
                                      " accepted_until = greatest(c.accepted_until, EXCLUDED.accepted_until)",
                                  {pg::text(writer_), pg::number(static_cast<std::int64_t>(records.back().offset)),
                                   pg::number(core::to_unix_micros(latest))},
                                  kCursorTimeout));
  return core::ok();
}

}  // namespace flexi::connectors::postgres
