// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/time_cursor.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::size_t kMaxIdleRowsAhead = 100;
constexpr std::int64_t kWaitWorthReportingMs = 10'000;

/// Finds the start of the oldest open transaction. A role sees when its own transactions began, but of others only that
/// they exist.
class OpenTransactions {
 public:
  Result<void> refresh(RowScanner& scanner) {
    FLEXI_TRY(const auto rows, scanner.run(R"(
SELECT '', (extract(epoch FROM now()) * 1000)::bigint, '' UNION ALL
SELECT virtualxid, (extract(epoch FROM xact_start) * 1000)::bigint, 'the transaction of process ' || pid FROM pg_locks JOIN pg_stat_activity USING (pid)
WHERE virtualxid = virtualtransaction AND datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
  AND application_name NOT IN ('pg_dump', )" +
                                           quoted_literal(RowScanner::kApplicationName) + R"() UNION ALL
SELECT 'prepared ' || transaction, NULL, 'the prepared transaction ' || gid FROM pg_prepared_xacts WHERE database = current_database() ORDER BY 1)"));
    const auto previous_poll = std::exchange(now_ms, std::stoll(std::string(rows.text(0, 1)))),
               previous_oldest = std::exchange(oldest_ms, now_ms);
    const auto known = std::exchange(starts_, {});
    oldest.clear();
    for (int row = 1; row < rows.size(); ++row) {
      const std::string id(rows.text(row, 0));
      auto& start = starts_[id] = id.starts_with("prepared") ? previous_oldest : previous_poll;
      if (known.contains(id)) start = known.at(id);
      else if (!rows.is_null(row, 1)) start = std::stoll(std::string(rows.text(row, 1)));
      if (start < oldest_ms) oldest = rows.text(row, 2);
      oldest_ms = std::min(oldest_ms, start);
    }
    return core::ok();
  }

  std::int64_t now_ms = 0, oldest_ms = 0;  ///< Unix times, by the server's clock
  std::string oldest;                      ///< for messages

 private:
  std::map<std::string, std::int64_t> starts_;
};

class TimeCursorReader {
 public:
  TimeCursorReader(RowScanner& scanner, SourceConnection& connection, const TimeCursor& cursor, core::Intake& intake)
      : scanner_(scanner), connection_(connection), cursor_(cursor), intake_(intake),
        column_("t." + pg::quoted_name(cursor.column)),
        position_(tables::ScanPosition::parse(intake.checkpoint()).value_or(tables::ScanPosition())) {}

  Result<void> run() {
    FLEXI_TRY(const auto session, scanner_.run("SELECT current_setting('TimeZone'), pg_is_in_recovery()"));
    if (session.text(0, 1) == "t")
      return core::unavailable(name() +
                               ": the server is a standby, where late commits cannot be detected: name the primary");
    zone_ = session.text(0, 0);
    FLEXI_TRY(connection_.listen(scanner_.table(), cursor_.channel));
    while (!intake_.stopping()) {
      FLEXI_TRY(connection_.borrow(scanner_.table()));
      FLEXI_TRY(poll());
      connection_.give_back(scanner_.table());
      if (intake_.stopping()) break;
      intake_.push(position_.str());
      report();
      FLEXI_TRY(connection_.wait_for_notification(scanner_.table(), cursor_.poll));
    }
    return core::ok();
  }

 private:
  const std::string& name() const { return scanner_.address().name; }

  Result<void> poll() {
    FLEXI_TRY(transactions_.refresh(scanner_));
    FLEXI_TRY(scanner_.begin());
    FLEXI_TRY(check_time_cursor(scanner_, cursor_.column));
    intake_.report_connected();
    const auto order = choose_order();
    FLEXI_TRY(const auto horizon, find_horizon());
    FLEXI_TRY(has_waiting_rows_, tables::read_by_time(scanner_, intake_, position_, order, horizon));
    return scanner_.end();
  }

  RowScanner::Order choose_order() {
    auto order = scanner_.key_order();
    auto identity = RowScanner::list(order);
    for (const auto& column : scanner_.schema().columns)
      if (order.empty() || std::ranges::count(scanner_.schema().key, column.name) > 0)
        identity += " " + column.native_type;
    if (order.empty()) order.emplace_back("md5(ROW(t.*)::text)");
    order.insert(order.begin(), column_);
    if (std::exchange(position_.order, identity) != identity && position_.last.size() > 1) {
      position_.last.resize(1);
      intake_.diagnostics().report("rows-read-again"_code, "its columns have changed, so the rows of " +
                                                               position_.last.front() + " are read again");
    }
    return order;
  }

  /// @return an SQL literal
  Result<std::string> find_horizon() {
    auto sql = "to_timestamp(" + std::to_string(transactions_.oldest_ms) + " / 1000.0)";
    if (scanner_.schema().find(cursor_.column)->type == tables::Type::timestamp) {
      // Before the clocks go back, the position must stay below the hour that they repeat.
      const auto in_zone = " AT TIME ZONE " + quoted_literal(zone_);
      sql = "least(" + sql + in_zone + ", (" + sql + " + interval '1 hour')" + in_zone + " - interval '1 hour')";
    }
    // While that is cheap, the lag also counts from a table's newest row, which protects times that do not come from a
    // current clock.
    if (scanner_.table().stores_rows() && position_.ahead.size() <= kMaxIdleRowsAhead)
      sql = "least(" + sql + ", (SELECT max(" + column_ + ") FROM " + scanner_.from() + " AS t))";
    sql += " - " + std::to_string(cursor_.lag.count()) + " * interval '1 millisecond'";
    FLEXI_TRY(const auto found,
              scanner_.run("SELECT greatest(" + sql + ", " +
                           (position_.last.empty() ? "NULL" : quoted_literal(position_.last.front())) + ")"));
    return quoted_literal(found.text(0, 0));
  }

  void report() {
    if (!has_waiting_rows_) intake_.report_caught_up();
    if (!has_waiting_rows_ || waiting_since_ms_ == 0) waiting_since_ms_ = transactions_.now_ms;
    const bool is_late = transactions_.now_ms - waiting_since_ms_ > cursor_.lag.count() + kWaitWorthReportingMs;
    if (!std::exchange(was_late_, is_late) && is_late) {
      const bool is_blocked = transactions_.now_ms - transactions_.oldest_ms > kWaitWorthReportingMs;
      intake_.diagnostics().report("cursor-waits"_code,
                                   "more than 2,000 rows are too recent to be final, and wait " +
                                       (is_blocked
                                            ? "for the end of " + transactions_.oldest
                                            : "until their time has passed on the server, in the zone " + zone_));
    }
  }

  RowScanner& scanner_;
  SourceConnection& connection_;
  const TimeCursor& cursor_;
  core::Intake& intake_;
  const std::string column_;
  tables::ScanPosition position_;
  OpenTransactions transactions_;
  std::string zone_;
  std::int64_t waiting_since_ms_ = 0;
  bool has_waiting_rows_ = false, was_late_ = false;
};

}  // namespace

Result<void> check_time_cursor(RowScanner& scanner, const std::string& column) {
  const auto* found = scanner.schema().find(column);
  const auto name = pg::quoted_name(column), subject = scanner.address().name + ": the column " + name;
  if (!found || found->is_array || (found->type != tables::Type::timestamp && found->type != tables::Type::timestamptz))
    return core::invalid_argument(
        subject + " is " + (found ? found->native_type : "missing") +
        ": ?cursor= must name a timestamp column (an integer cursor requires a table or a view)");
  FLEXI_TRY(const auto nulls,
            scanner.run("SELECT FROM " + scanner.from() + " AS t WHERE t." + name + " IS NULL LIMIT 1"));
  if (nulls.size() == 0) return core::ok();
  return core::invalid_argument(subject +
                                " is NULL in some rows, which would never be read. Set it to now() there, or use a "
                                "?query= that selects coalesce(" +
                                name + ", …) as its cursor");
}

Result<void> follow_time_cursor(RowScanner& scanner, SourceConnection& connection, const TimeCursor& cursor,
                                core::Intake& intake) {
  return TimeCursorReader(scanner, connection, cursor, intake).run();
}

}  // namespace flexi::connectors::postgres
