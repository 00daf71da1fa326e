// SPDX-License-Identifier: Apache-2.0
// A time is RFC 3339 text. Those that these functions return are in UTC.

#include <cctz/time_zone.h>

#include <cctype>

#include "expressions/functions.hpp"
#include "expressions/time_formats.hpp"
#include "expressions/time_value.hpp"

namespace flexi::expressions {

namespace {

/// Seconds and their fraction are apart, because 64 bits of nanoseconds end in 2262.
struct Instant {
  cctz::time_point<cctz::seconds> seconds{};
  cctz::detail::femtoseconds fraction{};
  static constexpr int kFractionDigits = 15;

  std::string format(const std::string& pattern, const cctz::time_zone& zone) const {
    return cctz::detail::format(pattern, seconds, fraction, zone);
  }
  std::string in_utc() const { return format("%E4Y-%m-%dT%H:%M:%E*SZ", cctz::utc_time_zone()); }
};

core::Result<cctz::time_zone> load_zone(std::string_view name) {
  // cctz would open any path.
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) || c == '/' || c == '_' || c == '-' || c == '+';
  };
  const bool is_name =
      !name.empty() && name.size() < 64 && name.front() != '/' && std::ranges::all_of(name, is_allowed);
  if (cctz::time_zone zone; is_name && cctz::load_time_zone(std::string(name), &zone)) return zone;
  return core::invalid_argument(
      "the time zone " + excerpt(name) +
      " is unknown (write it like UTC or Europe/Berlin; the package tzdata must be installed)");
}

core::Result<void> check_zone(std::string_view name) {
  FLEXI_TRY(load_zone(name));
  return core::ok();
}

/// How many decimal places of a second a unit has.
core::Result<int> unit_places(std::string_view unit) {
  for (int places = 0; const auto* name : {"s", "ms", "us", "ns"}) {
    if (unit == name) return places;
    places += 3;
  }
  return core::invalid_argument("the unit must be 's', 'ms', 'us' or 'ns'");
}

core::Result<void> check_unit(std::string_view unit) {
  FLEXI_TRY(unit_places(unit));
  return core::ok();
}

std::optional<Instant> match_time(const std::string& text, const std::string& format,
                                  const cctz::time_zone& zone = cctz::utc_time_zone()) {
  Instant time;
  if (text.contains('\0') || !cctz::detail::parse(format, text, zone, &time.seconds, &time.fraction))
    return std::nullopt;
  const auto year = cctz::convert(time.seconds, zone).year();
  return year >= 0 && year <= 9999 ? std::optional(time) : std::nullopt;
}

/// @param time a local time, read as if it were UTC
core::Result<Instant> in_zone(Instant time, std::string_view text, std::string_view zone_name) {
  if (zone_name.empty())
    return core::invalid_argument(
        excerpt(text) + " has no offset (name its zone, as in timestamp(…, 'UTC') or parse_time(…, …, 'UTC'))");
  FLEXI_TRY(const auto zone, load_zone(zone_name));
  const auto found = zone.lookup(cctz::convert(time.seconds, cctz::utc_time_zone()));
  if (found.kind != cctz::time_zone::civil_lookup::UNIQUE)
    return core::invalid_argument(excerpt(text) + " is skipped or repeated by a clock change in " +
                                  std::string(zone_name) + ", so it needs an offset");
  time.seconds = found.pre;
  return time;
}

/// ISO 8601 also allows a comma before the fraction, which Python's logging and Log4j write.
std::string with_fraction_point(std::string_view time) {
  constexpr std::size_t kLastColon = 16, kSeparator = 19;
  std::string text(time);
  if (text.size() > kSeparator && text[kLastColon] == ':' && text[kSeparator] == ',') text[kSeparator] = '.';
  return text;
}

core::Result<Instant> read_instant(const Call& call, std::string_view zone) {
  constexpr std::size_t kDateLength = 10;
  auto value = call.arguments[0];
  if (const auto wrapped = value.text.starts_with('{') ? TimeValue::read(value.text) : std::nullopt)
    value = call.string(wrapped->text());
  const auto options = call.document.cell_options(value);
  const auto normalised = runtime::read_date(with_fraction_point(value.text), options);
  const bool has_known_order =
      !options.dates.empty() || runtime::trimmed(value.text).find_first_not_of("0123456789") == 4;
  if (normalised && normalised.value() && has_known_order) {
    auto text = *normalised.value();
    if (text.size() > kDateLength && (text[kDateLength] | 0x20) == 't') text[kDateLength] = ' ';
    for (const auto* format : {"%Y-%m-%d %H:%M:%E*S %Ez", "%Y-%m-%d %H:%M %Ez", "%Y-%m-%d %H:%M:%E*S UTC"})
      if (const auto time = match_time(text, format)) return *time;
    for (const auto* format : {"%Y-%m-%d %H:%M:%E*S", "%Y-%m-%d %H:%M", "%Y-%m-%d"})
      if (const auto time = match_time(text, format)) return in_zone(*time, value.text, zone);
  }
  return core::invalid_argument(describe(value) +
                                " is not a time like 2026-12-24T18:00:00Z (use parse_time() or from_epoch())");
}

core::Result<Value> normalise_time(const Call& call) {
  FLEXI_TRY(const auto time, read_instant(call, call.text(1)));
  return call.string(time.in_utc());
}

/// %Y would also take the digits of a field that follows it directly.
std::string with_bounded_year(std::string format) {
  for (auto at = format.find('%'); at != format.npos; at = format.find('%', at + 2))
    if (format.compare(at, 3, "%Y%") == 0 && format.find_first_of("mdeHIklMSRTr", at + 3) == at + 3)
      format.insert(at + 1, "E4");
  return format;
}

core::Result<Value> parse_time(const Call& call) {
  static const auto shifted = cctz::fixed_time_zone(std::chrono::hours(1));
  const std::string text(call.text(0)), format(call.text(1));
  FLEXI_TRY(check_input_format(format));
  const auto bounded = with_bounded_year(format);
  const auto time = match_time(text, bounded), elsewhere = match_time(text, bounded, shifted);
  // %Y would also take the two digits of 24.12.26.
  if (!time || cctz::convert(time->seconds, cctz::utc_time_zone()).year() < 100)
    return core::invalid_argument(excerpt(text) + " is not a time in the format " + excerpt(format));
  const bool has_offset = !elsewhere || elsewhere->seconds == time->seconds;
  FLEXI_TRY(const auto instant, has_offset ? *time : in_zone(*time, text, call.text(2)));
  return call.string(instant.in_utc());
}

core::Result<Value> format_time(const Call& call) {
  // Where no zone is named, a time without an offset is printed as it is.
  const auto format = call.text(1);
  const bool needs_offset =
      call.arguments.size() > 2 || format.find_first_of("zZ") != format.npos || format.contains("%s");
  FLEXI_TRY(const auto time, read_instant(call, needs_offset ? "" : "UTC"));
  FLEXI_TRY(const auto zone, load_zone(call.text(2, "UTC")));
  return call.string(time.format(std::string(format), zone));
}

core::Result<Value> from_epoch(const Call& call) {
  constexpr std::int64_t kFirstSecond = -62'135'596'800, kLastSecond = 253'402'300'799, kMaxSecondDigits = 12;
  FLEXI_TRY(const int places, unit_places(call.text(1, "s")));
  FLEXI_TRY(const auto number, to_number(call.arguments[0], call.document));
  const auto decimal = Decimal::of(number.text);
  const auto point = decimal.exponent - places;
  const auto digits = [&decimal](std::int64_t first, std::int64_t count) {
    std::int64_t value = 0;
    for (auto i = first; i < first + count; ++i)
      value = 10 * value + (i >= 0 && i < std::ssize(decimal.digits) ? decimal.digits[i] - '0' : 0);
    return decimal.sign * value;
  };
  const auto seconds = digits(point - kMaxSecondDigits, kMaxSecondDigits);
  if (point > kMaxSecondDigits || seconds < kFirstSecond || seconds > kLastSecond)
    return core::invalid_argument(describe(number) +
                                  " is outside the years 1 to 9999 (name its unit: 'ms', 'us' or 'ns')");
  const cctz::detail::femtoseconds fraction(digits(point, Instant::kFractionDigits));
  const cctz::seconds borrowed(fraction.count() < 0 ? 1 : 0);
  return call.string(Instant{cctz::time_point<cctz::seconds>(cctz::seconds(seconds) - borrowed), fraction + borrowed}
                         .in_utc());
}

core::Result<Value> to_epoch(const Call& call) {
  FLEXI_TRY(const int places, unit_places(call.text(1, "s")));
  FLEXI_TRY(const auto time, read_instant(call, {}));
  std::int64_t per_second = 1, count = 0;
  for (int i = 0; i < places; ++i) per_second *= 10;
  if (__builtin_mul_overflow(time.seconds.time_since_epoch().count(), per_second, &count) ||
      __builtin_add_overflow(count, time.fraction.count() / (std::femto::den / per_second), &count))
    return core::invalid_argument(excerpt(call.text(0)) + " does not fit 64 bits in this unit");
  return Value::integer(count, call.arena());
}

template <auto function>
core::Result<Value> unless_empty(const Call& call) {
  return is_null_cell(call.arguments[0], call.document.cell_options(call.arguments[0])) ? Value() : function(call);
}

constexpr Function kTimes[] = {
    {.signature = "timestamp(text[, zone])",
     .run = unless_empty<normalise_time>,
     .checks = {nullptr, check_zone},
     .summary = "An ISO 8601 time, or a CSV cell with `dates`, in UTC. Without an offset it needs a zone, and is an "
                "error where a clock change skips or repeats it",
     .example = "timestamp('2026-07-01 12:00', 'Europe/Berlin')",
     .result = R"("2026-07-01T10:00:00Z")"},
    {.signature = "parse_time(text, format[, zone])",
     .run = unless_empty<parse_time>,
     .checks = {nullptr, check_input_format, check_zone},
     .summary = "The same for a format of strptime(3); `%E*S` is seconds with a fraction, `%I` with `%p` is a 12-hour "
                "clock, and `%y` is 1969 to 2068",
     .example = "parse_time('24/Dec/2026 18:00 +0100', '%d/%b/%Y %H:%M %z')",
     .result = R"("2026-12-24T17:00:00Z")"},
    {.signature = "format_time(time, format[, zone])",
     .run = unless_empty<format_time>,
     .checks = {nullptr, check_output_format, check_zone},
     .summary = "Text in a format of strftime(3), by default in UTC; `%Ez` is an offset with a colon",
     .example = "format_time('2026-12-24T17:00:00Z', '%d.%m. %H:%M', 'Asia/Tokyo')",
     .result = R"("25.12. 02:00")"},
    {.signature = "from_epoch(number[, unit])",
     .run = unless_empty<from_epoch>,
     .checks = {nullptr, check_unit},
     .summary = "The time that many `s` (the default), `ms`, `us` or `ns` after 1970",
     .example = "from_epoch(1700000000250, 'ms')",
     .result = R"("2023-11-14T22:13:20.25Z")"},
    {.signature = "to_epoch(time[, unit])",
     .run = unless_empty<to_epoch>,
     .checks = {nullptr, check_unit},
     .summary = "The whole units since 1970",
     .example = "to_epoch('2023-11-14T22:13:20.25Z', 'ns')",
     .result = "1700000000250000000"},
};

}  // namespace

constinit const FunctionGroup kTimeFunctions{"Times", kTimes};

}  // namespace flexi::expressions
