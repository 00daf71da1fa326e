// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/time_cursor.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "connectors/mysql/read/server_clock.hpp"
#include "tables/read/time_cursor.hpp"

namespace flexi::connectors::mysql {

using core::Result;
using tables::CursorTime;

namespace {

class MysqlTimeTable final : public tables::TimeCursorTable {
 public:
  MysqlTimeTable(Scanner& scanner, const std::string& column, core::Intake& intake)
      : scanner_(scanner), intake_(intake), name_(column), column_(quoted_name(column)) {}

  Result<tables::ServerClock> read_clock() override {
    FLEXI_TRY(scanner_.borrow_connection());
    FLEXI_TRY(scanner_.query("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"));
    return clock_.read_clock();
  }

  Result<tables::TimeColumn> begin() override {
    FLEXI_TRY(scanner_.begin());
    const auto* column = scanner_.table().find(name_);
    if (!column || !is_time_cursor(*column))
      return core::invalid_argument(scanner_.name() + ": the cursor " + column_ + " is now " +
                                    (column ? column->declared : "missing") + ": name another with ?cursor=");
    is_timestamp_ = column->family == Family::timestamp;
    return tables::TimeColumn{.name = scanner_.name() + ": the cursor " + column_,
                              .type = column->type(),
                              .order = order(),
                              .order_identity = scanner_.order_identity(),
                              .is_null = column_ + " <=> NULL",  // IS NULL would also match the zero date
                              .is_stored = !scanner_.table().storage_engine.empty()};
  }

  Result<void> end() override {
    FLEXI_TRY(scanner_.end());
    scanner_.give_back_connection();
    return core::ok();
  }

  Result<void> wait() override {
    intake_.sleep(scanner_.options().poll);
    return core::ok();
  }

  tables::RowScan& rows() override { return scanner_; }

  Result<std::optional<CursorTime>> newest() override {
    FLEXI_TRY(const auto found, scanner_.query("SELECT timestampdiff(MICROSECOND, '1970-01-01', max(" + column_ +
                                               ")) FROM " + scanner_.from()));
    const auto& micros = found.at(0)[0];
    if (micros.empty()) return std::optional<CursorTime>();
    return std::optional(CursorTime(CursorTime::duration(std::strtoll(micros.c_str(), nullptr, 10))));
  }

  Result<std::vector<std::chrono::seconds>> utc_offsets(std::span<const CursorTime> times) override {
    return clock_.utc_offsets(times);
  }

  std::string position_value(const std::string& text) const override {
    return mysql::literal(is_timestamp_ ? std::max<std::string>(text, kEarliestTimestamp) : text);
  }
  std::string literal(const std::string& value) const override { return value; }

 private:
  static constexpr const char* kEarliestTimestamp = "1970-01-01 00:00:01";

  Scanner::Order order() const {
    auto order = scanner_.key_order();
    if (order.empty()) {
      std::string cells;
      for (const auto& column : scanner_.table().columns)
        cells += ", quote(CAST(" + select_expression(column) + " AS BINARY))";
      order.push_back("sha2(concat_ws(','" + cells + "), 256)");
    }
    order.insert(order.begin(), column_);
    return order;
  }

  Scanner& scanner_;
  core::Intake& intake_;
  const std::string name_, column_;
  MysqlClock clock_{std::bind_front(&Scanner::query, &scanner_), intake_.diagnostics()};
  bool is_timestamp_ = false;
};

}  // namespace

Result<void> follow_time_cursor(Scanner& scanner, const std::string& column, core::Intake& intake) {
  MysqlTimeTable table(scanner, column, intake);
  const auto& options = scanner.options();
  return tables::follow_time_cursor(table,
                                    {.lag = options.lag, .begin = options.begin, .is_lag_given = options.is_lag_given},
                                    intake);
}

}  // namespace flexi::connectors::mysql
