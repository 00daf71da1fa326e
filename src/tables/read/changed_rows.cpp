// SPDX-License-Identifier: Apache-2.0
#include "tables/read/changed_rows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>

#include "rows/engine.hpp"
#include "rows/stored_times.hpp"
#include "runtime/values/date_time.hpp"
#include "tables/structure/dialect.hpp"

namespace flexi::tables {

namespace {

/// Cuts off a fraction.
std::optional<std::int64_t> cursor_number(std::string_view text) {
  constexpr auto kLowest = std::numeric_limits<std::int64_t>::min() / 2;
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_whole = end == text.data() + text.size();
  if (error != std::errc() || number < kLowest || (!is_whole && (*end != '.' || number <= 0))) return std::nullopt;
  return number;
}

std::optional<CursorTime> cursor_time(std::string_view text) {
  const auto time = rows::parse_stored_time(text);
  if (!time || time->form == runtime::DateTime::Form::time) return std::nullopt;
  return CursorTime(std::chrono::seconds(time->seconds) + std::chrono::microseconds(time->nanos / 1'000));
}

}  // namespace

bool ChangedRows::can_follow(const Schema& table, const Column& column) {
  if (rows::engine_named(table.engine).has_dynamic_types) return true;
  return !column.is_array &&
         (rows::holds_dates(column.type) || column.type == Type::integer || column.type == Type::decimal);
}

ChangedRows::ChangedRows(const Schema& table, const Column& column, std::string_view position, std::string_view pending)
    : engine_(table.engine), column_(column), from_number_(cursor_number(position)), from_time_(cursor_time(position)) {
  const auto space = pending.find(' ');
  if (!from_number_ || space == pending.npos) return;
  const auto number = cursor_number(pending.substr(0, space));
  const auto time = cursor_time(pending.substr(space + 1));
  if (number && time) pending_ = Pending{*number, *time};
}

void ChangedRows::set_horizon(const ScanHorizon& horizon, std::chrono::milliseconds overlap) {
  horizon_ = horizon;
  const auto& server = horizon.of_server;
  if (!horizon.is_doubtful && !(server && server->has_open_transactions)) return;
  auto oldest_start = server ? server->start : horizon.own_time;
  if (horizon.is_doubtful) oldest_start -= overlap;
  open_from_ = from_number_.value_or(1);
  if (!pending_ || pending_->time >= oldest_start) return;
  open_from_ = std::max(*open_from_, pending_->number);
  pending_.reset();
}

std::optional<CursorBound> ChangedRows::bound() const {
  const auto& dialect = dialect_of(engine_);
  std::string value(1, dialect.name_quote);
  for (const char c : column_.name) value.append(c == dialect.name_quote ? 2 : 1, c);
  value += dialect.name_quote;
  const auto apply = [](std::string_view function, const std::string& operand) {
    return std::string(function) + "(" + operand + ")";
  };
  std::string bound;
  if (from_number_) {
    bound = std::to_string(*from_number_);
    if (rows::engine_named(engine_).has_dynamic_types) value.insert(0, "+");  // or a text column would compare texts
  } else if (from_time_) {
    auto text = cursor_time_text(column_.type, *from_time_);
    if (column_.type == Type::timestamptz) text += dialect.utc_suffix;
    bound = apply(dialect.comparable_time, "'" + text + "'");
    value = apply(dialect.comparable_time, value);
  } else {
    return std::nullopt;
  }
  return CursorBound{.value = value, .lowest = bound, .may_be_zero_date = dialect.has_zero_dates && !from_number_};
}

void ChangedRows::observe(std::span<const runtime::JsonMember> row) {
  const auto field = std::ranges::find(row, column_.name, &runtime::JsonMember::name);
  if (field == row.end()) return;
  const auto number = cursor_number(field->text);
  if (!number) {
    if (const auto time = cursor_time(field->text)) observe_time(*time);
    return;
  }
  lowest_number_ = std::min(lowest_number_.value_or(*number), *number);
  if (open_from_) mark_as_read(*number);
  numbers_.push_back(*number);
  if (std::ssize(numbers_) > 4 * kNumbersOfOverlap) drop_low_numbers();
}

/// Later numbers count as a gap, which only makes the next run read them again.
void ChangedRows::mark_as_read(std::int64_t number) {
  constexpr std::uint64_t kMaxNumbers = 1 << 26;
  const auto index = static_cast<std::uint64_t>(number) - static_cast<std::uint64_t>(*open_from_);
  if (number < *open_from_ || index >= kMaxNumbers) return;
  if (index >= is_read_.size()) is_read_.resize(std::min(2 * index + 1, kMaxNumbers));
  is_read_[index] = true;
}

std::int64_t ChangedRows::first_open_gap() const {
  if (!from_number_ && *lowest_number_ < 0) return *lowest_number_;
  const auto read = std::find(is_read_.begin(), is_read_.end(), false) - is_read_.begin();
  return *open_from_ +
         std::min(read, std::numeric_limits<std::int64_t>::max() - std::max<std::int64_t>(*open_from_, 0));
}

void ChangedRows::observe_time(CursorTime time) {
  newest_time_ = std::max(newest_time_.value_or(time), time);
  const auto& server = horizon_.of_server;
  // No zone is a day ahead.
  if (server && server->is_ahead_of_utc(time) && time < server->now + std::chrono::days(1)) ++times_ahead_of_utc_;
}

CursorTime ChangedRows::final_time() const {
  constexpr std::int64_t kMaxRowsReadAgain = 2'000;
  if (!horizon_.of_server) return horizon_.own_time;
  return horizon_.of_server->of_column(column_.type, times_ahead_of_utc_ > kMaxRowsReadAgain);
}

void ChangedRows::drop_low_numbers() {
  std::ranges::sort(numbers_);
  numbers_.erase(std::unique(numbers_.begin(), numbers_.end()), numbers_.end());
  numbers_.erase(numbers_.begin(), std::ranges::lower_bound(numbers_, numbers_.back() - kNumbersOfOverlap));
}

std::int64_t ChangedRows::first_gap() {
  drop_low_numbers();
  const auto lowest = from_number_.value_or(std::min<std::int64_t>(*lowest_number_, 1));
  auto number = std::max(lowest, numbers_.back() - kNumbersOfOverlap);
  while (number < numbers_.back() && std::ranges::binary_search(numbers_, number)) ++number;
  return number;
}

std::string ChangedRows::next_position(std::chrono::milliseconds overlap) {
  auto time = from_time_;
  if (newest_time_) time = std::max(time.value_or(kEarliestTime), std::min(*newest_time_, final_time()) - overlap);
  const bool has_numbers = from_number_ || !numbers_.empty();
  if (time.has_value() == has_numbers) return {};
  if (time) return cursor_time_text(Type::timestamp, *time);
  if (numbers_.empty()) return std::to_string(*from_number_);
  const auto recent_gap = first_gap();
  return std::to_string(open_from_ ? std::min(recent_gap, first_open_gap()) : recent_gap);
}

/// An earlier note stays, because its transactions end first.
std::string ChangedRows::next_pending() const {
  constexpr std::chrono::seconds kSnapshotDelay{5};  // the snapshot begins after the horizon
  if (!open_from_ || numbers_.empty()) return {};
  const auto now = horizon_.of_server ? horizon_.of_server->now : horizon_.own_time;
  const auto pending = pending_.value_or(Pending{std::ranges::max(numbers_), now + kSnapshotDelay});
  return fmt::format("{} {}", pending.number, cursor_time_text(Type::timestamp, pending.time));
}

}  // namespace flexi::tables
