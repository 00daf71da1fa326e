// SPDX-License-Identifier: Apache-2.0
#include "rows/stored_times.hpp"

#include <algorithm>

#include "runtime/text/byte_search.hpp"
#include "runtime/values/numbers.hpp"

namespace flexi::rows {

using runtime::DateTime;

namespace {

/// Whether Go's Time.String() may end with it: " CET", or " CET m=+0.01".
bool is_zone_name(std::string_view rest) {
  const auto name = rest.substr(0, rest.find(" m="));
  return name.size() > 1 && name.rfind(' ') == 0 && name != " BC";
}

}  // namespace

std::optional<std::string> with_iso_zone(std::string_view time) {
  constexpr std::size_t kSecondsEnd = 19, kShortestZone = std::string_view(" +0100").size();
  if (time.size() < kSecondsEnd + kShortestZone) return std::nullopt;
  const auto space = time.find(' ', kSecondsEnd);
  if (space == time.npos || time.size() < space + kShortestZone) return std::nullopt;
  const auto zone = time.substr(space + 1);
  if (zone[0] != '+' && zone[0] != '-') return std::nullopt;
  const auto minutes = zone.substr(zone[3] == ':' ? 4 : 3);
  if (minutes.size() > 2 && !is_zone_name(minutes.substr(2))) return std::nullopt;
  auto iso = std::string(time.substr(0, space)).append(zone.substr(0, 3)).append(":").append(minutes.substr(0, 2));
  if (!DateTime::parse(iso)) return std::nullopt;
  return iso;
}

std::optional<std::string> with_zone_colon(std::string_view time) {
  constexpr std::size_t kMinutesEnd = 16;
  const auto is_sign = [](runtime::ByteVector bytes) { return (bytes == '+') | (bytes == '-'); };
  if (time.size() <= kMinutesEnd || !runtime::has_byte(time.substr(kMinutesEnd), is_sign)) return std::nullopt;
  const auto sign = std::min(time.find('+', kMinutesEnd), time.find('-', kMinutesEnd));
  if (sign == time.npos || time.size() < sign + 3 || time.substr(sign + 3).starts_with(':')) return std::nullopt;
  if (time[sign - 1] == ' ') return with_iso_zone(time);
  const auto minutes = time.substr(sign + 3);
  auto iso = std::string(time.substr(0, sign + 3)).append(":").append(minutes.empty() ? "00" : minutes);
  if (!DateTime::parse(iso)) return std::nullopt;
  return iso;
}

std::int64_t unix_time_unit(std::int64_t count) {
  // The years 1 and 9999 in seconds stand for "never", and would pass for milliseconds.
  constexpr std::int64_t kYear1 = -62'135'596'800, kLastDayOf9999 = 253'402'214'400;
  constexpr std::int64_t kYear1973 = 100'000'000, kYear2001 = 1'000'000'000, kYear2286 = 10'000'000'000;
  if (count == 0) return 1;
  if (count == kYear1 || count == kLastDayOf9999 || count == kLastDayOf9999 + runtime::kSecondsPerDay - 1) return 0;
  const auto size = count < 0 ? -runtime::Wide{count} : count;
  if (size < kYear2286) return size >= kYear1973 ? 1 : 0;
  if (size < runtime::Wide{kYear2286} * runtime::kMillis) return runtime::kMillis;
  for (const auto unit : {runtime::kMicros, runtime::kNanos})
    if (count / unit >= kYear2001 && count / unit < kYear2286) return unit;
  return 0;
}

std::optional<std::string> unix_time_text(std::string_view count) {
  const auto ticks = runtime::parse_int64(count);
  const auto unit = ticks ? unix_time_unit(*ticks) : 0;
  if (unit == 0) return std::nullopt;
  std::string text;
  DateTime::of_ticks(DateTime::Form::utc, *ticks, unit).append_to(text);
  return text;
}

std::optional<DateTime> parse_stored_time(std::string_view text) {
  if (const auto time = DateTime::parse(text)) return time;
  return DateTime::parse(with_iso_zone(text).value_or(""));
}

std::optional<std::string> stored_time_as(Type type, std::string_view text, bool is_number) {
  auto time = is_number ? DateTime::parse(unix_time_text(text).value_or("")) : parse_stored_time(text);
  if (!time || time->form == DateTime::Form::time) return std::nullopt;
  if (type == Type::date && time->form != DateTime::Form::date) return std::nullopt;
  if (type != Type::date) time->form = type == Type::timestamptz ? DateTime::Form::utc : DateTime::Form::local;
  std::string iso;
  time->append_to(iso);
  return iso;
}

void TimeSurvey::add_text(std::string_view text) {
  if (has_other_values_) return;
  const auto time = parse_stored_time(text);
  if (!time || time->form == DateTime::Form::time) return add_other();
  add(*time);
}

void TimeSurvey::add_count(std::int64_t count) {
  const auto unit = unix_time_unit(count);
  // Among milliseconds, a count that passes for seconds may as well be a time early in 1970.
  if (unit == 0 || (count != 0 && unit_ != 0 && unit != unit_)) return add_other();
  if (count != 0) unit_ = unit;
  add(DateTime::of_ticks(DateTime::Form::utc, count, unit));
}

void TimeSurvey::add(const DateTime& time) {
  if (time.form == DateTime::Form::utc) type_ = Type::timestamptz;
  if (time.form == DateTime::Form::local && type_ == Type::date) type_ = Type::timestamp;
  has_nanos_ |= !time.micro_ticks();
}

Kind TimeSurvey::kind() const {
  if (has_other_values_) return Kind::text;
  if (type_ == Type::date) return Kind::date;
  if (type_ == Type::timestamp) return has_nanos_ ? Kind::timestamp_ns : Kind::timestamp;
  return has_nanos_ ? Kind::timestamptz_ns : Kind::timestamptz;
}

std::optional<Kind> stored_times_of(const Schema& schema, std::string_view column) {
  const auto found = std::ranges::find_if(schema.objects, [column](auto& object) {
    return object.name == column && object.kind == kStoredTimesKind;
  });
  if (found == schema.objects.end()) return std::nullopt;
  return DataType::parse(found->definition).value_or(DataType()).kind;
}

}  // namespace flexi::rows
