// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/value_text.hpp"

#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cmath>

#include "connectors/mysql/changes/binlog/binary_json.hpp"
#include "connectors/mysql/changes/binlog/inflate.hpp"

namespace flexi::connectors::mysql::binlog {

namespace {

constexpr std::size_t kGroupDigits = 9;
constexpr std::array<std::size_t, kGroupDigits + 1> kBytesOfDigits{0, 1, 1, 2, 2, 3, 3, 4, 4, 4};

void append_digits(std::string& out, auto number, std::size_t width = 0, char before = 0) {
  char digits[20];
  const auto size = static_cast<std::size_t>(std::to_chars(digits, digits + sizeof digits, number).ptr - digits);
  if (before != 0) out += before;
  if (size < width) out.append(width - size, '0');
  out.append(digits, size);
}

std::uint64_t packed_date(std::uint64_t year, std::uint64_t month, std::uint64_t day) {
  return ((year * 13 + month) << 5 | day) << 17;
}

std::uint64_t packed_unix_time(std::uint64_t seconds) {
  const std::chrono::year_month_day day{std::chrono::sys_days(std::chrono::days(seconds / 86400))};
  return packed_date(static_cast<unsigned>(static_cast<int>(day.year())), static_cast<unsigned>(day.month()),
                     static_cast<unsigned>(day.day())) |
         seconds / 3600 % 24 << 12 | seconds / 60 % 60 << 6 | seconds % 60;
}

/// The value, with its fraction, is one big-endian number. Except in a TIMESTAMP, it is offset by half its range.
void append_temporal(std::string& out, const LoggedColumn& column, std::uint64_t stored) {
  constexpr std::array<std::uint64_t, 4> kMicrosPerUnit{0, 10'000, 100, 1};
  const bool is_unix = column.type == LoggedColumn::Type::timestamp;
  const auto zero = is_unix ? 0 : std::uint64_t{1} << (8 * column.size - 1);
  const auto magnitude = stored < zero ? zero - stored : stored - zero;
  const auto fraction_bytes = (column.scale + 1) / 2, whole = magnitude >> 8 * fraction_bytes;
  const auto micros = (magnitude - (whole << 8 * fraction_bytes)) * kMicrosPerUnit.at(fraction_bytes);
  const auto packed = (is_unix && stored != 0 ? packed_unix_time(whole) : whole) << 24 | micros;
  append_packed_time(out, static_cast<std::int64_t>(stored < zero ? 0 - packed : packed), column.type, column.scale);
}

bool append_set(std::string& out, const LoggedColumn& column, std::uint64_t members) {
  const auto start = out.size();
  for (const auto& label : column.labels) {
    if ((members & 1) != 0) out.append(out.size() == start ? "" : ",").append(label);
    members >>= 1;
  }
  return members == 0;
}

}  // namespace

std::size_t decimal_size(std::size_t precision, std::size_t scale) {
  const auto size_of = [](std::size_t digits) {
    return digits / kGroupDigits * 4 + kBytesOfDigits.at(digits % kGroupDigits);
  };
  return scale > precision ? 0 : size_of(precision - scale) + size_of(scale);
}

// Groups of nine digits extend both ways from the point. The first bit is flipped, and so are all bits of a negative
// number.
bool append_decimal(std::string& out, std::string_view stored, std::size_t precision, std::size_t scale) {
  if (stored.empty() || stored.size() != decimal_size(precision, scale)) return false;
  const bool is_negative = (stored.front() & 0x80) == 0;
  WireReader in(stored);
  const auto read_group = [&](std::size_t digits) {
    const auto size = kBytesOfDigits.at(digits), range = std::uint64_t{1} << 8 * size;
    const auto flipped = (in.remaining() == stored.size() ? range / 2 : 0) ^ (is_negative ? range - 1 : 0);
    return in.big(size) ^ flipped;
  };
  if (is_negative) out += '-';
  const auto start = out.size();
  for (auto left = precision - scale; left > 0;) {
    const auto digits = (left - 1) % kGroupDigits + 1, group = read_group(digits);
    if (group != 0 || out.size() > start) append_digits(out, group, out.size() > start ? digits : 0);
    left -= digits;
  }
  if (out.size() == start) out += '0';
  if (scale > 0) out += '.';
  for (auto left = scale; left > 0;) {
    const auto digits = std::min(left, kGroupDigits);
    append_digits(out, read_group(digits), digits);
    left -= digits;
  }
  return true;
}

bool append_double(std::string& out, double number) {
  if (!std::isfinite(number)) return false;
  const auto magnitude = std::abs(number);
  const bool is_fixed = number == 0 || (magnitude >= 1e-15 && (magnitude < 1e15 || number != std::trunc(number)));
  char digits[48];
  const auto* end = std::to_chars(digits, digits + sizeof digits, number,
                                  is_fixed ? std::chars_format::fixed : std::chars_format::scientific)
                        .ptr;
  for (const char c : std::string_view(digits, end))
    if (c != '+') out += c;
  return true;
}

void append_packed_time(std::string& out, std::int64_t packed, LoggedColumn::Type type, std::size_t scale) {
  if (packed < 0) out += '-';
  const auto magnitude = packed < 0 ? 0 - static_cast<std::uint64_t>(packed) : static_cast<std::uint64_t>(packed),
             fields = magnitude >> 24;
  if (type == LoggedColumn::Type::time) {
    append_digits(out, fields >> 12 & 1023, 2);
  } else {
    append_digits(out, (fields >> 22) / 13, 4);
    append_digits(out, (fields >> 22) % 13, 2, '-');
    append_digits(out, fields >> 17 & 31, 2, '-');
    if (type == LoggedColumn::Type::date) return;
    append_digits(out, fields >> 12 & 31, 2, ' ');
  }
  append_digits(out, fields >> 6 & 63, 2, ':');
  append_digits(out, fields & 63, 2, ':');
  if (scale == 0) return;
  append_digits(out, magnitude & 0xffffff, 6, '.');
  out.resize(out.size() - (6 - scale));
}

bool append_value_text(std::string& out, const LoggedColumn& column, std::string_view stored) {
  using enum LoggedColumn::Type;
  WireReader in(stored);
  const auto number = WireReader(stored).little(column.size);
  switch (column.type) {
    case integer:
      column.is_unsigned ? append_digits(out, number) : append_digits(out, in.little_signed(column.size));
      break;
    case real:
      return append_double(out, column.size == 4
                                    ? static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(number)))
                                    : std::bit_cast<double>(number));
    case decimal: return append_decimal(out, stored, column.precision, column.scale);
    case year: append_digits(out, number == 0 ? 0 : 1900 + number); break;
    case date:
      append_packed_time(out, static_cast<std::int64_t>(packed_date(number >> 9, number >> 5 & 15, number & 31) << 24),
                         date, 0);
      break;
    case time:
    case datetime:
    case timestamp: append_temporal(out, column, in.big(column.size)); break;
    case enumeration:
      if (number > column.labels.size()) return false;
      if (number > 0) out += column.labels[number - 1];  // a non-strict session stores 0 for an invalid label
      break;
    case set: return append_set(out, column, number);
    case json: return append_binary_json(out, stored);
    case bit: append_digits(out, in.big(column.size)); break;
    case geometry:
    case string:
      if (column.is_compressed) return append_inflated(out, stored);
      out += stored;
      if (column.collation == kBinaryCollation && stored.size() < column.padded_size)
        out.append(column.padded_size - stored.size(), '\0');
  }
  return true;
}

}  // namespace flexi::connectors::mysql::binlog
