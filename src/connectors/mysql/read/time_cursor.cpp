// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/time_cursor.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/diagnostics.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

class TimeCursorReader {
 public:
  TimeCursorReader(Scanner& scanner, const std::string& column, core::Intake& intake)
      : scanner_(scanner), intake_(intake), column_(quoted_name(column)),
        has_zone_(scanner.table().find(column)->family == Family::timestamp),
        position_(tables::ScanPosition::parse(intake.checkpoint()).value_or(tables::ScanPosition())) {}

  Result<void> run() {
    while (!intake_.stopping()) {
      FLEXI_TRY(scanner_.borrow_connection());
      FLEXI_TRY(scanner_.query("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"));
      FLEXI_TRY(find_oldest_transaction());
      FLEXI_TRY(scanner_.begin());
      const auto order = choose_order();
      FLEXI_TRY(const auto horizon, find_horizon());
      intake_.report_connected();
      FLEXI_TRY(const bool has_waiting_rows, tables::read_by_time(scanner_, intake_, position_, order, horizon));
      FLEXI_TRY(scanner_.end());
      scanner_.give_back_connection();
      intake_.push(position_.str());
      report(has_waiting_rows);
      intake_.sleep(scanner_.options().poll);
    }
    return core::ok();
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kMaxIdleRowsAhead = 100;
  static constexpr std::chrono::seconds kWaitWorthReporting{10}, kTransactionCheckInterval{1};

  /// innodb_trx is a cache that is refreshed only after 100 ms without a reader, so it counts only if it shows this
  /// very statement.
  Result<void> find_oldest_transaction() {
    if (Clock::now() < next_check_) return core::ok();
    // Varies, so that two sources do not keep asking at the same moment.
    next_check_ = Clock::now() + kTransactionCheckInterval +
                  Clock::now().time_since_epoch() % std::chrono::milliseconds(1) * 1'000;
    FLEXI_TRY(const auto now, scanner_.query("SELECT unix_timestamp(), concat(@@read_only) NOT IN ('0', 'OFF')"));
    if (now.at(0)[1] == "1")
      intake_.diagnostics()
          .report("cursor-misses-late-rows"_code,
                  "the server is read-only. On a replica, a row is missed if it arrives more than `lag` after its time",
                  "read the primary, or use ?changes=");
    FLEXI_TRY(scanner_.query("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
    FLEXI_TRY(scanner_.query("START TRANSACTION WITH CONSISTENT SNAPSHOT"));
    const auto age =
        scanner_.query("SELECT timestampdiff(SECOND, min(trx_started), max(IF(trx_mysql_thread_id = connection_id() "
                       "AND instr(trx_query, " +
                       literal(now.at(0)[0]) +
                       "), trx_started, NULL))) FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = "
                       "connection_id() OR trx_rows_modified > 0 OR (trx_query IS NOT NULL AND NOT trx_is_read_only)");
    if (!age && age.error().kind != core::ErrorKind::permission_denied) return age.error();
    if (!age && oldest_seconds_ == 0)
      intake_.diagnostics()
          .report("cursor-misses-late-rows"_code,
                  "without the PROCESS privilege, a row is missed if it commits more than `lag` after its time");
    if (const auto seconds = age ? age.value().at(0)[0] : "0"; !seconds.empty())
      oldest_seconds_ =
          std::strtoll(now.at(0)[0].c_str(), nullptr, 10) - std::strtoll(seconds.c_str(), nullptr, 10) - 1;
    return scanner_.end();
  }

  Scanner::Order choose_order() {
    auto order = scanner_.key_order();
    if (order.empty()) {
      std::string cells;
      for (const auto& column : scanner_.table().columns)
        cells += ", quote(CAST(" + select_expression(column) + " AS BINARY))";
      order.push_back("sha2(concat_ws(','" + cells + "), 256)");
    }
    order.insert(order.begin(), column_);
    if (const auto identity = scanner_.order_identity();
        std::exchange(position_.order, identity) != identity && position_.last.size() > 1) {
      position_.last.resize(1);
      intake_.diagnostics().report("rows-read-again"_code, "its columns have changed, so the rows of " +
                                                               position_.last.front() + " are read again");
    }
    return order;
  }

  /// @return an SQL literal
  Result<std::string> find_horizon() {
    // IS NULL would also match the zero date.
    FLEXI_TRY(const auto nulls,
              scanner_.query("SELECT 1 FROM " + scanner_.from() + " WHERE " + column_ + " <=> NULL LIMIT 1"));
    if (!nulls.empty())
      return core::invalid_argument(scanner_.name() + ": the cursor " + column_ +
                                    " is NULL in some rows, which would never be read. Set it there, or use a " +
                                    "?query= that selects coalesce(" + column_ + ", …) as its cursor");
    auto sql = "from_unixtime(" + std::to_string(oldest_seconds_) + ")";
    if (!has_zone_) sql = "convert_tz(" + sql + ", '+00:00', @@global.time_zone)";
    // While that is cheap, the lag also counts from a table's newest row, which protects times that do not come from a
    // current clock.
    if (!scanner_.table().storage_engine.empty() && position_.ahead.size() <= kMaxIdleRowsAhead)
      sql = "least(" + sql + ", (SELECT max(" + column_ + ") FROM " + scanner_.from() + "))";
    FLEXI_TRY(const auto found,
              scanner_.query("SELECT " + sql + " - INTERVAL " + std::to_string(scanner_.options().lag.count() * 1'000) +
                             " MICROSECOND"));
    const auto horizon = literal(std::max<std::string>(found.at(0)[0], "1970-01-01 00:00:01"));
    return position_.last.empty() ? horizon : std::max(horizon, position_.last.front());
  }

  void report(bool has_waiting_rows) {
    if (!has_waiting_rows) {
      intake_.report_caught_up();
      caught_up_at_ = Clock::now();
    }
    const bool is_late = Clock::now() - caught_up_at_ > scanner_.options().lag + kWaitWorthReporting;
    if (!std::exchange(was_late_, is_late) && is_late)
      intake_.diagnostics()
          .report("cursor-waits"_code,
                  "more than 2,000 rows are too recent to be final, and wait until their time has passed and older "
                  "transactions have ended",
                  "see information_schema.innodb_trx");
  }

  Scanner& scanner_;
  core::Intake& intake_;
  const std::string column_;
  const bool has_zone_;
  tables::ScanPosition position_;
  std::int64_t oldest_seconds_ = 0;  ///< Unix time, by the server's clock
  Clock::time_point next_check_, caught_up_at_ = Clock::now();
  bool was_late_ = false;
};

}  // namespace

Result<void> follow_time_cursor(Scanner& scanner, const std::string& column, core::Intake& intake) {
  return TimeCursorReader(scanner, column, intake).run();
}

}  // namespace flexi::connectors::mysql
