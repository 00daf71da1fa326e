// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/time_cursor.hpp"

#include <algorithm>
#include <utility>

#include "connectors/postgres/rows/server_clock.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using tables::CursorTime;

namespace {

class PostgresTimeTable final : public tables::TimeCursorTable {
 public:
  PostgresTimeTable(RowScanner& scanner, SourceConnection& connection, const TimeCursor& cursor, PostgresClock clock)
      : scanner_(scanner), connection_(connection), cursor_(cursor), clock_(std::move(clock)) {}

  Result<tables::ServerClock> read_clock() override {
    FLEXI_TRY(connection_.borrow(scanner_.table()));
    return clock_.read_clock();
  }

  Result<tables::TimeColumn> begin() override {
    FLEXI_TRY(scanner_.begin());
    FLEXI_TRY(auto column, describe_time_column(scanner_, cursor_.column));
    has_zone_ = column.type == rows::Type::timestamptz;
    return column;
  }

  Result<void> end() override {
    FLEXI_TRY(scanner_.end());
    connection_.give_back(scanner_.table());
    return core::ok();
  }

  Result<void> wait() override { return connection_.wait_for_notification(scanner_.table(), cursor_.poll); }

  tables::RowScan& rows() override { return scanner_; }

  Result<std::optional<CursorTime>> newest() override {
    FLEXI_TRY(const auto found, scanner_.run("SELECT extract(epoch FROM max(t." + pg::quoted_name(cursor_.column) +
                                             ")) FROM " + scanner_.from() + " AS t"));
    return time_of_epoch(found, 0, 0);
  }

  Result<std::vector<std::chrono::seconds>> utc_offsets(std::span<const CursorTime> times) override {
    return clock_.utc_offsets(times);
  }

  std::string position_value(const std::string& text) const override { return has_zone_ ? text + "+00" : text; }
  std::string literal(const std::string& value) const override { return quoted_literal(value); }

 private:
  RowScanner& scanner_;
  SourceConnection& connection_;
  const TimeCursor& cursor_;
  PostgresClock clock_;
  bool has_zone_ = false;
};

}  // namespace

Result<tables::TimeColumn> describe_time_column(RowScanner& scanner, const std::string& column) {
  using rows::Type;
  const auto& schema = scanner.schema();
  const auto* found = schema.find(column);
  const auto name = pg::quoted_name(column);
  if (!found || found->is_array ||
      (found->type != Type::date && found->type != Type::timestamp && found->type != Type::timestamptz))
    return core::invalid_argument(
        scanner.address().name + ": the column " + name + " is " + (found ? found->native_type : "missing") +
        ": ?cursor= must name a timestamp or date column (an integer cursor requires a table or a view)");
  auto order = scanner.key_order();
  auto identity = RowScanner::list(order);
  for (const auto& each : schema.columns)
    if (order.empty() || std::ranges::count(schema.key, each.name) > 0) identity += " " + each.native_type;
  if (order.empty()) order.emplace_back("md5(ROW(t.*)::text)");
  order.insert(order.begin(), "t." + name);
  return tables::TimeColumn{.name = scanner.address().name + ": the cursor " + name,
                            .type = found->type,
                            .order = std::move(order),
                            .order_identity = std::move(identity),
                            .is_null = "t." + name + " IS NULL",
                            .is_stored = scanner.table().stores_rows()};
}

Result<void> follow_time_cursor(RowScanner& scanner, SourceConnection& connection, const TimeCursor& cursor,
                                core::Intake& intake) {
  FLEXI_TRY(auto clock, PostgresClock::open(std::bind_front(&RowScanner::run, &scanner), scanner.address().table));
  if (!clock)
    return core::unavailable(scanner.address().name +
                             ": the server is a standby, where late commits cannot be detected: name the primary");
  FLEXI_TRY(connection.listen(scanner.table(), cursor.channel));
  PostgresTimeTable table(scanner, connection, cursor, std::move(*clock));
  return tables::follow_time_cursor(table, cursor.options, intake);
}

}  // namespace flexi::connectors::postgres
