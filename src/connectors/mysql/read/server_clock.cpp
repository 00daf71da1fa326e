// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/server_clock.hpp"

#include <algorithm>
#include <cstdlib>

namespace flexi::connectors::mysql {

using core::Result;
using tables::CursorTime;

namespace {

constexpr std::chrono::seconds kTransactionCheckInterval{1};

/// A replica need not be read-only. The threads that apply its changes belong to no account.
constexpr const char* kSelectServer =
    "SELECT unix_timestamp(), concat(@@read_only) NOT IN ('0', 'OFF') OR EXISTS (SELECT 1 FROM "
    "information_schema.processlist WHERE user = 'system user' AND command <> 'Daemon'), @@global.time_zone";

std::chrono::seconds seconds_of(const std::string& cell) {
  return std::chrono::seconds(std::strtoll(cell.c_str(), nullptr, 10));
}

/// innodb_trx shows starts in the zone of the server's host, so only their differences are used.
/// @param own_start of a transaction that has just begun
std::chrono::seconds transaction_age(std::chrono::seconds start, std::chrono::seconds own_start) {
  const bool were_clocks_set_back = start > own_start + std::chrono::minutes(1);
  return own_start - start + std::chrono::hours(were_clocks_set_back ? 1 : 0);
}

}  // namespace

Result<tables::ServerClock> MysqlClock::read_clock() {
  if (Clock::now() < next_check_) return clock_;
  // Varies, so that two sources do not keep asking at the same moment.
  next_check_ =
      Clock::now() + kTransactionCheckInterval + Clock::now().time_since_epoch() % std::chrono::milliseconds(1) * 1'000;
  FLEXI_TRY(const auto found, query_(kSelectServer));
  const auto& server = found.at(0);
  // The starts of transactions have whole seconds, so their ages may be a second too low.
  clock_ = {.now = CursorTime(seconds_of(server[0]) - std::chrono::seconds(1)),
            .zone = server[2],
            .is_replica = server[1] == "1"};
  auto clock = clock_;
  FLEXI_TRY(clock.transactions, list_writers(server[0]));
  return clock;
}

Result<std::vector<std::chrono::seconds>> MysqlClock::utc_offsets(std::span<const CursorTime> times) {
  std::string selected;
  for (const auto time : times) {
    const auto utc = mysql::literal(tables::cursor_time_text(rows::Type::timestamp, time));
    // If the server cannot convert to its own zone, that may be the westernmost.
    selected += ", coalesce(timestampdiff(SECOND, " + utc + ", convert_tz(" + utc +
                ", '+00:00', @@global.time_zone)), -12 * 3600)";
  }
  FLEXI_TRY(const auto found, query_("SELECT" + selected.substr(1)));
  std::vector<std::chrono::seconds> offsets;
  for (const auto& cell : found.at(0)) offsets.push_back(seconds_of(cell));
  return offsets;
}

/// innodb_trx is a cache that is refreshed only after 100 ms without a reader, so it counts only if it shows this
/// very statement.
/// @param mark tells this statement from earlier ones
Result<std::optional<MysqlClock::Transactions>> MysqlClock::list_writers(const std::string& mark) {
  FLEXI_TRY(query_("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
  FLEXI_TRY(query_("START TRANSACTION WITH CONSISTENT SNAPSHOT"));
  const auto listed = query_(
      "SELECT trx_mysql_thread_id = connection_id() AND instr(trx_query, " + mysql::literal(mark) +
      "), trx_mysql_thread_id, timestampdiff(SECOND, '1970-01-01', trx_started) FROM information_schema.innodb_trx "
      "WHERE trx_mysql_thread_id = connection_id() OR trx_rows_modified > 0 OR (trx_query IS NOT NULL AND NOT "
      "trx_is_read_only)");
  if (!listed && listed.error().kind != core::ErrorKind::permission_denied) return listed.error();
  FLEXI_TRY(query_("COMMIT"));
  if (!listed) {
    diagnostics_.report("cursor-misses-late-rows"_code,
                        "without the PROCESS privilege, a row is missed if it commits more than `lag` after its time");
    return std::optional(Transactions());
  }
  const auto own = std::ranges::find_if(listed.value(), [](const auto& row) { return row[0] == "1"; });
  if (own == listed.value().end()) return std::optional<Transactions>();
  Transactions writers;
  for (const auto& row : listed.value())
    if (row[0] != "1")
      writers.push_back({.id = row[1] + " " + row[2],
                         .name = "the transaction of connection " + row[1],
                         .start = clock_.now - transaction_age(seconds_of(row[2]), seconds_of((*own)[2]))});
  return std::optional(std::move(writers));
}

}  // namespace flexi::connectors::mysql
