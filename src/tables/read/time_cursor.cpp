// SPDX-License-Identifier: Apache-2.0
#include "tables/read/time_cursor.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/diagnostics.hpp"

namespace flexi::tables {

using core::Result;

namespace {

/// How many recent rows a poll scans, and how many hashes the position holds.
struct RecentLimits {
  std::size_t rows = 0, hashes = 0;
};
constexpr RecentLimits kLimitsOfTimes{.rows = 2'000, .hashes = 4'000};
constexpr std::size_t kMaxIdleRecentRows = 100;

constexpr std::chrono::seconds kWaitWorthReporting{10};

struct RecentRows {
  std::size_t count = 0;
  bool has_waiting_rows = false;
};

class TimeCursorLoop {
 public:
  TimeCursorLoop(TimeCursorTable& table, const TimeCursorOptions& options, core::Intake& intake)
      : table_(table), rows_(table.rows()), options_(options), intake_(intake) {
    if (auto stored = ScanPosition::parse(intake.checkpoint())) {
      position_ = std::move(*stored);
      has_begun_ = true;
    }
  }

  Result<void> run() {
    while (!intake_.stopping()) {
      FLEXI_TRY(poll());
      if (intake_.stopping()) break;
      intake_.push(position_.str());
      FLEXI_TRY(report());
      const auto pause = pause_after_scanning(recent_.count);
      if (pause.count() > 0 && (!recent_.has_waiting_rows || waits_for_next_day())) intake_.sleep(pause);
      FLEXI_TRY(table_.wait());
    }
    return core::ok();
  }

 private:
  Result<void> poll() {
    FLEXI_TRY(clock_, table_.read_clock());
    transactions_.update(clock_);
    FLEXI_TRY(column_, table_.begin());
    FLEXI_TRY(check_time_cursor(rows_, column_, options_.begin));
    intake_.report_connected();
    adopt_order();
    FLEXI_TRY(const auto horizon, find_horizon());
    if (!has_begun_) {
      FLEXI_TRY(apply_begin(horizon));
      has_begun_ = true;
    }
    FLEXI_TRY(read_final_rows(horizon));
    FLEXI_TRY(recent_, scan_recent_rows(horizon, limits_behind(transactions_.oldest_start()), [this] {
                rows_.add_row(intake_, position_);
              }));
    return table_.end();
  }

  void adopt_order() {
    const bool has_changed = position_.order != column_.order_identity;
    position_.order = column_.order_identity;
    if (!has_changed || position_.last.size() <= 1) return;
    position_.last.resize(1);
    intake_.diagnostics().report("rows-read-again"_code, "its columns have changed, so the rows of " +
                                                             position_.last.front() + " are read again");
  }

  /// The highest value that no transaction writes if it begins at `start` or later.
  Result<CursorTime> horizon_at(CursorTime start, std::chrono::milliseconds lag) {
    CommitHorizon horizon{.now = clock_.now, .start = start - lag};
    if (column_.type == Type::timestamp) {
      FLEXI_TRY(horizon.utc_offset, lowest_utc_offset(table_, start, lag));
    }
    std::optional<CursorTime> newest;
    if (horizon.is_ambiguous(column_.type)) {
      FLEXI_TRY(newest, table_.newest());
    }
    return horizon.of_column(column_.type, newest && horizon.is_ahead_of_utc(*newest));
  }

  /// While that is cheap, the lag also counts from the newest row. This protects values that do not come from a current
  /// clock, such as those of an import that is running.
  bool keeps_newest_rows_recent() const {
    if (column_.type == Type::date) return recent_.count <= options_.max_rows_of_open_days;
    return column_.is_stored && position_.ahead.size() <= kMaxIdleRecentRows;
  }

  bool is_blind() const { return clock_.is_replica && !options_.is_lag_given; }

  Result<CursorTime> find_horizon() {
    const auto lag = is_blind() ? kBlindOverlap : options_.lag;
    FLEXI_TRY(const auto by_clock, horizon_at(transactions_.oldest_start(), lag));
    is_held_by_newest_ = false;
    if (!keeps_newest_rows_recent()) return by_clock;
    FLEXI_TRY(const auto newest, table_.newest());
    const auto by_newest = value_before(column_.type, newest.value_or(kEarliestTime) - lag);
    is_held_by_newest_ = by_newest < by_clock;
    return std::min(by_clock, by_newest);
  }

  Result<void> apply_begin(CursorTime horizon) {
    if (options_.begin.is_time()) start_after(value_before(column_.type, options_.begin.time));
    if (options_.begin.kind != CursorBegin::Kind::latest) return core::ok();
    FLEXI_TRY(const auto skipped, skip_existing_rows(horizon, limits_behind(transactions_.oldest_start())));
    if (!skipped.has_waiting_rows) return core::ok();
    // Too many rows are recent, so the late commits of transactions that are already open count as existing rows.
    FLEXI_TRY(const auto present, horizon_at(clock_.now, {}));
    FLEXI_TRY(skip_existing_rows(present, limits_behind(clock_.now)));
    return core::ok();
  }

  void start_after(CursorTime value) {
    position_.last = {position_value(value)};
    position_.is_complete = true;
    position_.ahead.clear();
  }

  Result<RecentRows> skip_existing_rows(CursorTime horizon, RecentLimits limits) {
    start_after(horizon);
    return scan_recent_rows(horizon, limits, [] {});
  }

  Result<void> read_final_rows(CursorTime horizon) {
    // The horizon may be behind an interrupted read, whose last value was final already.
    if (!position_.is_complete && !position_.last.empty()) {
      FLEXI_TRY(read_up_to(position_.last.front()));
    }
    return read_up_to(position_value(horizon));
  }

  Result<void> read_up_to(const std::string& value) {
    FLEXI_TRY(rows_.resume(position_, comparison("<=", value), column_.order, [this] {
      const bool was_read = !position_.ahead.empty() && position_.ahead.extract(rows_.row_hash());
      if (!was_read) rows_.add_row(intake_, position_);
    }));
    if (!position_.last.empty()) position_.last.resize(1);
    position_.is_complete = true;
    return core::ok();
  }

  /// @param on_new_row called once the position has the row's hash
  Result<RecentRows> scan_recent_rows(CursorTime horizon, RecentLimits limits,
                                      const std::function<void()>& on_new_row) {
    auto condition = comparison(">", position_value(horizon));
    if (!position_.last.empty()) condition += " AND " + comparison(">", position_.last.front());
    auto absent = position_.ahead;
    RecentRows recent;
    FLEXI_TRY(rows_.scan(condition, column_.order, limits.rows + 1, [&] {
      ++recent.count;
      const auto hash = rows_.row_hash();
      if (absent.extract(hash)) return;
      recent.has_waiting_rows |= position_.ahead.size() >= limits.hashes;
      if (recent.has_waiting_rows) return;
      position_.ahead.insert(hash);
      on_new_row();
    }));
    if (recent.count > limits.rows) return RecentRows{.count = recent.count, .has_waiting_rows = true};
    for (const auto hash : absent) position_.ahead.erase(position_.ahead.find(hash));
    return recent;
  }

  /// Behind a transaction that is very old, or of unknown age, the whole table may be recent.
  RecentLimits limits_behind(CursorTime oldest_start) const {
    const bool scans_whole_days = column_.type == Type::date && clock_.now - oldest_start < std::chrono::days(1);
    if (!scans_whole_days) return kLimitsOfTimes;
    return {.rows = 4 * options_.max_rows_of_open_days, .hashes = options_.max_rows_of_open_days};
  }
  bool waits_for_next_day() const {
    return column_.type == Type::date && recent_.count > options_.max_rows_of_open_days && !is_held_by_newest_;
  }

  std::string position_value(CursorTime value) const {
    return table_.position_value(cursor_time_text(column_.type, value));
  }
  std::string comparison(const std::string& sign, const std::string& value) const {
    return column_.order.front() + " " + sign + " " + table_.literal(value);
  }

  Result<void> report() {
    if (!recent_.has_waiting_rows) {
      intake_.report_caught_up();
      waiting_since_.reset();
      has_reported_wait_ = false;
      return core::ok();
    }
    if (!waiting_since_) waiting_since_ = clock_.now;
    if (waits_for_next_day()) return report_full_days();
    if (has_reported_wait_ || clock_.now - *waiting_since_ <= options_.lag + kWaitWorthReporting) return core::ok();
    has_reported_wait_ = true;
    if (is_blind()) {
      intake_.diagnostics().report("cursor-waits"_code,
                                   "more than 2,000 rows are too recent to be final on a replica, and wait for an hour",
                                   "Read the primary, or say how late a row can arrive, as in ?lag=1m");
      return core::ok();
    }
    const bool is_blocked = clock_.now - transactions_.oldest_start() > kWaitWorthReporting;
    const auto until = is_blocked ? "for the end of " + transactions_.oldest_name()
                                  : "until their time has passed on the server, in the zone " + clock_.zone;
    intake_.diagnostics().report("cursor-waits"_code,
                                 "more than 2,000 rows are too recent to be final, and wait " + until);
    return core::ok();
  }

  Result<void> report_full_days() {
    const auto problem = "more than " + std::to_string(options_.max_rows_of_open_days) +
                         " rows of days that have not ended in every time zone, and further ones wait until then";
    const std::string remedy = "Use a timestamp column as the cursor, or a ?query= that leaves out those days";
    // A drain would take until tomorrow.
    if (intake_.is_draining()) return core::invalid_argument(column_.name + " has " + problem + ". " + remedy);
    if (!has_reported_wait_) intake_.diagnostics().report("cursor-waits"_code, "there are " + problem, remedy);
    has_reported_wait_ = true;
    return core::ok();
  }

  TimeCursorTable& table_;
  RowScan& rows_;
  const TimeCursorOptions& options_;
  core::Intake& intake_;
  ScanPosition position_;
  OpenTransactions transactions_;
  std::optional<CursorTime> waiting_since_;
  bool has_begun_ = false, has_reported_wait_ = false;
  // Of the latest poll.
  ServerClock clock_;
  TimeColumn column_;
  RecentRows recent_;
  bool is_held_by_newest_ = false;
};

}  // namespace

Result<void> check_time_cursor(RowScan& rows, const TimeColumn& column, const CursorBegin& begin) {
  FLEXI_TRY(begin.check_fits(column.type, column.name));
  bool has_null = false;
  FLEXI_TRY(rows.scan(column.is_null, {column.order.front()}, 1, [&has_null] { has_null = true; }));
  if (!has_null) return core::ok();
  return core::invalid_argument(column.name + " is NULL in some rows, which would never be read. Set it there, or use "
                                              "a ?query= that replaces NULL with coalesce()");
}

Result<void> follow_time_cursor(TimeCursorTable& table, const TimeCursorOptions& options, core::Intake& intake) {
  return TimeCursorLoop(table, options, intake).run();
}

}  // namespace flexi::tables
