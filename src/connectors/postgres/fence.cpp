// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/fence.hpp"

#include "connectors/postgres/cursor_row.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kFenceTimeout{3'500};
/// The two keys of the lock, as pg_locks shows them.
const std::string kLockKeys = "hashtext('flexiconnect') & 2147483647, hashtext($1::text) & 2147483647";
const std::string kEndHolder =
    "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND granted AND (classid::int, "
    "objid::int) = (" +
    kLockKeys + ") AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";

core::Error fenced() { return core::unavailable("another process now owns this destination"); }

}  // namespace

Result<void> Fence::claim(Table& table, bool is_optional) {
  const auto stored = store_token(table);
  if (stored || !is_optional || table.connection->state() != "42501") return stored;
  cursors_.clear();
  FLEXI_TRY(table.connection->ask(kEndHolder, {pg::text(name_)}, kFenceTimeout));
  return core::ok();
}

Result<void> Fence::store_token(Table& table) {
  FLEXI_TRY(cursors_, ensure_cursor_table(table));
  const std::vector values{pg::text(name_), pg::number(token_)};
  FLEXI_TRY(const auto later,
            ask_about_cursors(table,
                              "SELECT FROM " + cursors_ + " WHERE writer = $1::text AND last_offset > $2::bigint",
                              values));
  if (later.size() > 0) return fenced();
  FLEXI_TRY(table.connection->ask(kEndHolder, {pg::text(name_)}, kFenceTimeout));
  const auto sql = "INSERT INTO " + cursors_ +
                   " AS c VALUES ($1::text, $2::bigint, 0) ON CONFLICT (writer) DO UPDATE SET last_offset = $2 WHERE "
                   "c.last_offset <= $2";
  FLEXI_TRY(const auto rows, ask_about_cursors(table, sql, values));
  if (rows.touched() == 0) return fenced();
  return core::ok();
}

Result<void> Fence::check(Table& table) const {
  auto sql = "SELECT pg_advisory_xact_lock(" + kLockKeys + ")";
  sql += cursors_.empty() ? " WHERE $2::bigint > 0"
                          : " FROM " + cursors_ + " WHERE writer = $1 AND last_offset = $2::bigint FOR SHARE";
  FLEXI_TRY(const auto rows, table.connection->ask(sql, {pg::text(name_), pg::number(token_)}, kFenceTimeout));
  if (rows.size() == 0) return fenced();
  return core::ok();
}

}  // namespace flexi::connectors::postgres
