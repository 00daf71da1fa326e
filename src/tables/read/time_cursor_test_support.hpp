// SPDX-License-Identifier: Apache-2.0
#pragma once

// A table in memory, with a clock, a time zone and transactions, and an intake that records what it is given.

#include <algorithm>
#include <functional>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tables/read/time_cursor.hpp"

namespace flexi::tables::test_support {

struct MemoryRow {
  int key = 0, version = 0;  ///< a message is the version
  std::string at{};
};

class MemoryTable final : public TimeCursorTable, private RowScan {
 public:
  struct Transaction {
    CursorTime start{};
    std::vector<MemoryRow> rows{};
  };

  Type type = Type::timestamptz;
  CursorTime now = std::chrono::sys_days(std::chrono::year(2026) / 10 / 25);
  /// The zone is two hours ahead of UTC until its clocks change.
  CursorTime clocks_change_at = kLatestTime;
  std::chrono::minutes clock_change{-60};
  bool is_stored = true, hides_starts = false;
  bool holds_utc = false;  ///< although its type has no zone
  std::function<bool()> can_list_transactions = [] { return true; };
  /// Other sessions' work: before each query, and after each poll.
  std::function<void()> before_query = [] {}, after_poll = [] {};
  std::map<int, MemoryRow> committed;
  std::map<int, Transaction> open;

  /// What the column stores for this moment.
  std::string value_at(CursorTime time) const {
    return cursor_time_text(type, type == Type::timestamptz || holds_utc ? time : time + offset_at(time));
  }
  void put(int key, int version, CursorTime time) { committed[key] = {key, version, value_at(time)}; }
  void commit(int transaction) {
    for (const auto& row : open.at(transaction).rows) committed[row.key] = row;
    open.erase(transaction);
  }

  core::Result<ServerClock> read_clock() override {
    ServerClock clock{.now = now, .zone = "Test/Zone"};
    if (!can_list_transactions()) return clock;
    auto& listed = clock.transactions.emplace();
    for (const auto& [id, transaction] : open)
      listed.push_back({.id = std::to_string(id),
                        .name = "transaction " + std::to_string(id),
                        .start = hides_starts ? std::nullopt : std::optional(transaction.start)});
    return clock;
  }
  core::Result<TimeColumn> begin() override {
    return TimeColumn{
        .name = "the cursor", .type = type, .order = {"at", "key"}, .is_null = "at = NULL", .is_stored = is_stored};
  }
  core::Result<void> end() override { return core::ok(); }
  core::Result<void> wait() override {
    after_poll();
    return core::ok();
  }
  RowScan& rows() override { return *this; }
  core::Result<std::optional<CursorTime>> newest() override {
    std::string highest;
    for (const auto& [key, row] : committed) highest = std::max(highest, row.at);
    CursorBegin parsed{.text = highest};
    return parsed.parse() ? std::optional(parsed.time) : std::nullopt;
  }
  core::Result<std::vector<std::chrono::seconds>> utc_offsets(std::span<const CursorTime> times) override {
    std::vector<std::chrono::seconds> offsets;
    for (const auto time : times) offsets.push_back(offset_at(time));
    return offsets;
  }
  std::string position_value(const std::string& text) const override { return text; }
  std::string literal(const std::string& value) const override { return "'" + value + "'"; }

 private:
  std::chrono::minutes offset_at(CursorTime time) const {
    return std::chrono::hours(2) + (time < clocks_change_at ? std::chrono::minutes(0) : clock_change);
  }

  static std::vector<std::string> order_values(const MemoryRow& row) {
    return {row.at, std::to_string(100'000'000 + row.key)};
  }

  /// @param condition comparisons such as "at > '…'", joined by AND
  std::vector<MemoryRow> select(const std::string& condition) {
    if (condition == "at = NULL") return {};
    before_query();
    std::vector<std::pair<std::string, std::string>> comparisons;
    std::istringstream in(condition);
    for (std::string sign, value; std::getline(in, sign, '\'') && std::getline(in, value, '\'');)
      comparisons.emplace_back(sign, value);
    std::vector<MemoryRow> found;
    for (const auto& entry : committed) {
      const auto& at = entry.second.at;
      const auto holds = [&at](const auto& each) {
        return each.first.ends_with("at > ") ? at > each.second : each.first.ends_with("at <= ") && at <= each.second;
      };
      if (std::ranges::all_of(comparisons, holds)) found.push_back(entry.second);
    }
    std::ranges::stable_sort(found, {}, &MemoryRow::at);
    return found;
  }

  core::Result<void> scan(const std::string& condition, const Order&, std::size_t limit,
                          const std::function<void()>& on_row) override {
    auto found = select(condition);
    if (limit > 0 && found.size() > limit) found.resize(limit);
    for (auto& row : found) {
      row_ = std::move(row);
      on_row();
    }
    return core::ok();
  }

  core::Result<void> resume(ScanPosition& position, std::string condition, const Order& order,
                            const std::function<void()>& on_row) override {
    const auto last = position.last;
    const bool is_complete = position.is_complete;
    std::uint64_t equal_rows = 0;
    return scan(condition, order, 0, [&] {
      const auto values = order_values(row_);
      const std::vector compared(values.begin(), values.begin() + std::ssize(last));
      if (!last.empty() && (is_complete ? compared <= last : compared < last)) return;
      if (position.advance(equal_rows, values)) on_row();
    });
  }

  std::uint64_t row_hash() const override {
    return std::hash<std::string>()(std::to_string(row_.key) + " " + std::to_string(row_.version) + " " + row_.at);
  }

  void add_row(core::Intake& intake, ScanPosition& position) override {
    if (!intake.add({.value = std::to_string(row_.version)}, {.sequence = ++position.rows})) push(intake, position);
  }

  MemoryRow row_;
};

/// Commits each push at once. A copy of it is what a crash at that moment leaves.
class RecordingIntake final : public core::Intake {
 public:
  std::vector<int> versions;  ///< the committed messages
  std::string stored;
  std::size_t batch_rows = 100'000;
  bool drains = true, is_stopped = false;
  std::function<void()> after_push = [] {};

  /// Drops what was not pushed.
  void restart() {
    batch_.clear();
    is_stopped = false;
  }

  bool add(const core::Record& record, const core::Origin&) override {
    batch_.push_back(std::stoi(std::string(record.value.value_or(""))));
    return batch_.size() < batch_rows;
  }
  bool push(std::string_view checkpoint) override {
    if (is_stopped) return false;
    versions.insert(versions.end(), batch_.begin(), batch_.end());
    batch_.clear();
    stored = checkpoint;
    after_push();
    return true;
  }
  std::size_t capacity() const override { return batch_rows; }
  std::uint64_t committed_count() const override { return versions.size(); }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return true; }
  bool flush(std::chrono::milliseconds) override { return true; }
  std::string checkpoint() const override { return stored; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds) override { return !is_stopped; }
  bool stopping() const override { return is_stopped; }
  bool is_draining() const override { return drains; }
  void report_connected() override {}
  void report_lost(std::uint64_t, std::string_view) override {}
  void report_caught_up() override { is_stopped |= drains; }

 private:
  std::vector<int> batch_;
};

}  // namespace flexi::tables::test_support
