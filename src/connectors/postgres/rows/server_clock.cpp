// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/server_clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "connectors/postgres/rows/row_scanner.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using tables::CursorTime;

namespace {

/// Any subscription counts, unless the relation is a plain table that has none.
constexpr const char* kSelectSession = R"(
SELECT current_setting('TimeZone'), pg_is_in_recovery(), EXISTS (SELECT FROM pg_subscription_rel) AND NOT EXISTS (
  SELECT FROM pg_class WHERE oid = to_regclass({}) AND relkind = 'r' AND NOT relhassubclass AND NOT relispartition
    AND oid NOT IN (SELECT srrelid FROM pg_subscription_rel)))";

/// The time, and then each open transaction. A role sees when its own began, but of others only that they exist.
std::string select_clock() {
  return R"(
SELECT '', extract(epoch FROM now()), '' UNION ALL
SELECT virtualxid, extract(epoch FROM xact_start), 'the transaction of process ' || pid FROM pg_locks JOIN pg_stat_activity USING (pid)
WHERE virtualxid = virtualtransaction AND datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
  AND application_name NOT IN ('pg_dump', )" +
         quoted_literal(RowScanner::kApplicationName) + R"() UNION ALL
SELECT 'prepared ' || transaction, NULL, 'the prepared transaction ' || gid FROM pg_prepared_xacts WHERE database = current_database() ORDER BY 1)";
}

}  // namespace

std::optional<CursorTime> time_of_epoch(const pg::Rows& rows, int row, int column) {
  using Seconds = std::chrono::duration<double>;
  if (rows.is_null(row, column)) return std::nullopt;
  const Seconds given(std::strtod(std::string(rows.text(row, column)).c_str(), nullptr));
  const auto finite =
      std::clamp<Seconds>(given, tables::kEarliestTime.time_since_epoch(), tables::kLatestTime.time_since_epoch());
  return CursorTime(std::chrono::round<CursorTime::duration>(finite));
}

Result<std::optional<PostgresClock>> PostgresClock::open(Run run, const std::string& table) {
  FLEXI_TRY(const auto session, run(fmt::format(kSelectSession, table.empty() ? "NULL" : quoted_literal(table))));
  if (session.text(0, 1) == "t") return std::optional<PostgresClock>();
  return std::optional(PostgresClock(std::move(run), std::string(session.text(0, 0)), session.text(0, 2) == "t"));
}

Result<tables::ServerClock> PostgresClock::read_clock() {
  FLEXI_TRY(const auto rows, run_(select_clock()));
  std::vector<tables::ServerClock::Transaction> open;
  for (int row = 1; row < rows.size(); ++row)
    open.push_back({.id = std::string(rows.text(row, 0)),
                    .name = std::string(rows.text(row, 2)),
                    .start = time_of_epoch(rows, row, 1),
                    .is_prepared = rows.text(row, 0).starts_with("prepared")});
  return tables::ServerClock{.now = time_of_epoch(rows, 0, 1).value_or(CursorTime()),
                             .zone = zone_,
                             .transactions = std::move(open),
                             .is_replica = is_subscriber_};
}

Result<std::vector<std::chrono::seconds>> PostgresClock::utc_offsets(std::span<const CursorTime> times) {
  std::vector<std::string> selected;
  for (const auto time : times) {
    const auto utc = "timestamp " + quoted_literal(tables::cursor_time_text(rows::Type::timestamp, time));
    selected.push_back("extract(epoch FROM (" + utc + " AT TIME ZONE 'UTC' AT TIME ZONE " + quoted_literal(zone_) +
                       ") - " + utc + ")::int");
  }
  FLEXI_TRY(const auto found, run_("SELECT " + RowScanner::list(selected)));
  std::vector<std::chrono::seconds> offsets;
  for (int i = 0; i < std::ssize(times); ++i) offsets.emplace_back(std::stoll(std::string(found.text(0, i))));
  return offsets;
}

}  // namespace flexi::connectors::postgres
