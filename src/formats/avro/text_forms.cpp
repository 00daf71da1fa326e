// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/text_forms.hpp"

#include <algorithm>

#include "drivers/changes/debezium/connect_type.hpp"
#include "drivers/changes/debezium/times.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::formats::avro {

using drivers::changes::Instant;
using drivers::changes::kSecondsPerDay;

namespace {

/// The sum of the parts of "PT1H2M3.5S", without their signs. It does not check the syntax.
__int128_t nanos_in(std::string_view text) {
  constexpr std::size_t kMaxLength = 30, kMaxDigits = 10;
  constexpr std::int64_t kSecond = drivers::changes::kNanosPerSecond;
  __int128_t total = 0;
  std::int64_t number = 0, fraction_unit = 0;
  std::size_t digits = 0;
  for (const char c : text.substr(0, kMaxLength)) {
    if (c == '.') {
      fraction_unit = kSecond;
    } else if (c == 'H' || c == 'M') {
      total += __int128_t{number} * kSecond * (c == 'H' ? 3600 : 60);
      number = 0;
      digits = 0;
    } else if (c >= '0' && c <= '9' && fraction_unit > 0) {
      fraction_unit /= 10;
      total += __int128_t{fraction_unit} * (c - '0');
    } else if (c >= '0' && c <= '9' && digits < kMaxDigits) {
      number = number * 10 + (c - '0');
      ++digits;
    }
  }
  return total + __int128_t{number} * kSecond;
}

}  // namespace

std::string temporal_text(std::int64_t count, Logical type, std::int64_t per_second) {
  if (type == Logical::time)
    return count >= 0 && count < kSecondsPerDay * per_second ? drivers::changes::time_text(count, per_second) : "";
  auto text = type == Logical::date ? Instant{.seconds = count * kSecondsPerDay}.date()
                                    : Instant::of(count, per_second).timestamp(type == Logical::timestamp);
  if (text.ends_with("infinity")) text.clear();
  return text;
}

std::optional<std::int64_t> temporal_count(std::string_view text, Logical type, std::int64_t per_second) {
  const auto colon = text.find(':');
  const bool has_zone = text.find_first_of("Z+-", colon) != text.npos;
  if ((colon == text.npos) != (type == Logical::date) || has_zone != (type == Logical::timestamp) || text.find('-') < 4)
    return std::nullopt;
  const auto instant = type == Logical::time ? Instant::parse("1970-01-01T" + std::string(text)) : Instant::parse(text);
  if (!instant || (type == Logical::time && (instant->seconds < 0 || instant->seconds >= kSecondsPerDay)))
    return std::nullopt;
  if (type == Logical::date)
    return instant->date() == text ? std::optional(instant->seconds / kSecondsPerDay) : std::nullopt;
  return instant->date_time().ticks(per_second);
}

std::string debezium_text(std::int64_t count, const Type& type) {
  using Connect = drivers::changes::ConnectType;
  if (type.logical == Logical::timestamp) return temporal_text(count, type.logical, type.per_second);
  Connect connect{.kind = Connect::Kind::timestamp, .per_second = type.per_second};
  if (type.logical == Logical::date) connect.kind = Connect::Kind::date;
  if (type.logical == Logical::time) connect.kind = Connect::Kind::time;
  if (type.logical == Logical::elapsed) connect.kind = Connect::Kind::duration;
  return drivers::changes::decode_time_count(connect, count).value_or("");
}

std::optional<std::int64_t> debezium_count(std::string_view text, const Type& type) {
  namespace changes = drivers::changes;
  const bool is_negative = text.contains('-');
  if (type.logical != Logical::time && (text == "infinity" || text == "-infinity")) {
    if (type.logical == Logical::date) return is_negative ? changes::kNegativeInfiniteDate : changes::kInfiniteDate;
    if (type.logical == Logical::elapsed) return is_negative ? INT64_MIN : INT64_MAX;
    return is_negative ? changes::kNegativeInfiniteTimestamp : changes::kInfiniteTimestamp;
  }
  if (type.logical == Logical::elapsed) {
    const auto magnitude = nanos_in(text) / (changes::kNanosPerSecond / type.per_second);
    const auto count = static_cast<std::int64_t>(is_negative ? -magnitude : magnitude);
    return debezium_text(count, type) == text ? std::optional(count) : std::nullopt;
  }
  const auto clock = type.logical == Logical::time ? runtime::clock_ticks(text, type.per_second) : std::nullopt;
  if (clock && debezium_text(*clock, type) == text) return clock;
  return temporal_count(text, type.logical, type.per_second);
}

std::optional<std::string> parse_default_bytes(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto lead = static_cast<unsigned char>(text[at]);
    if (lead > 0xc3) return std::nullopt;
    bytes += static_cast<char>(lead < 0x80 ? lead : lead << 6 | (text[++at] & 0x3f));
  }
  return bytes;
}

}  // namespace flexi::formats::avro
