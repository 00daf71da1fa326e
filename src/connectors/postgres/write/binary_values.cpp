// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/binary_values.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <optional>
#include <type_traits>
#include <utility>

#include "runtime/values/date_time.hpp"
#include "runtime/values/plain_number.hpp"

namespace flexi::connectors::postgres {

namespace {

using runtime::ByteBuffer;

void append_field_length(ByteBuffer& out, std::size_t bytes) {
  append_big_endian(out, static_cast<std::int32_t>(bytes));
}

template <class Number>
void append_fixed_field(ByteBuffer& out, Number number) {
  append_field_length(out, sizeof number);
  append_big_endian(out, number);
}

/// Of at most nine digits. -1: it has another character.
int digits_value(std::string_view digits) {
  int value = 0;
  for (const char c : digits) {
    if (c < '0' || c > '9') return -1;
    value = 10 * value + (c - '0');
  }
  return value;
}

/// Likewise, as if zeros followed up to that width.
int fraction_value(std::string_view digits, std::size_t width) {
  int value = digits_value(digits);
  for (auto size = digits.size(); size < width && value > 0; ++size) value *= 10;
  return value;
}

bool encode_text(ByteBuffer& out, std::string_view text) {
  append_field_length(out, text.size());
  out.append(text);
  return true;
}

bool encode_jsonb(ByteBuffer& out, std::string_view text) {
  constexpr char kVersion = 1;
  append_field_length(out, text.size() + 1);
  out.push_back(kVersion);
  out.append(text);
  return true;
}

bool encode_boolean(ByteBuffer& out, std::string_view text) {
  const bool is_true = text == "true" || text == "t" || text == "1";
  append_fixed_field(out, is_true);
  return is_true || text == "false" || text == "f" || text == "0";
}

template <class Number>
[[gnu::flatten]] bool encode_number(ByteBuffer& out, std::string_view text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return false;
  append_fixed_field(out, number);
  return std::is_integral_v<Number> || std::isnormal(number) || text.find_first_not_of("0.") == text.npos;
}

template <class Integer>
[[gnu::flatten]] bool encode_integer(ByteBuffer& out, std::string_view text) {
  const auto plain = runtime::PlainNumber::of(text);
  if (!plain) return encode_number<Integer>(out, text);
  append_fixed_field(out, static_cast<Integer>(plain->mantissa()));
  return plain->scale == 0 && std::in_range<Integer>(plain->mantissa());
}

/// The number of digits in base 10,000, the power of the first, the sign, the decimal places, and those digits.
/// Zeros at either end are left out, so that the bytes equal those that the server sends.
[[gnu::noinline]] bool encode_any_numeric(ByteBuffer& out, std::string_view text) {
  constexpr std::size_t kMaxLength = 100, kGroup = 4, kNegative = 0x4000;
  const std::size_t sign = text.starts_with('-') ? kNegative : 0;
  if (sign == kNegative) text.remove_prefix(1);
  auto whole = text.substr(0, text.find('.'));
  const auto fraction = text.substr(std::min(whole.size() + 1, text.size()));
  if (whole.empty() || text.size() > kMaxLength) return false;
  std::array<int, kMaxLength / kGroup + 2> digits{};
  std::size_t first = 0, end = 0;
  while (!whole.empty()) {
    const auto width = (whole.size() - 1) % kGroup + 1;
    digits[end++] = digits_value(whole.substr(0, width));
    whole.remove_prefix(width);
  }
  const auto whole_digits = end;
  for (std::size_t at = 0; at < fraction.size(); at += kGroup)
    digits[end++] = fraction_value(fraction.substr(at, kGroup), kGroup);
  while (end > 0 && digits[end - 1] == 0) --end;
  while (first < end && digits[first] == 0) ++first;
  const std::array header{end - first, end == 0 ? 0 : whole_digits - first - 1, sign, fraction.size()};
  append_field_length(out, 2 * (header.size() + end - first));
  for (const auto number : header) append_big_endian(out, static_cast<std::uint16_t>(number));
  for (auto i = first; i < end; ++i) {
    if (digits[i] < 0) return false;
    append_big_endian(out, static_cast<std::uint16_t>(digits[i]));
  }
  return true;
}

/// Likewise. Most numbers have so few digits that one word holds them all.
[[gnu::flatten]] bool encode_numeric(ByteBuffer& out, std::string_view text) {
  constexpr std::uint64_t kBase = 10'000, kNegative = 0x4000;
  constexpr std::size_t kMaxLength = 13;  // with the zeros that complete the last digit, that makes at most four
  const auto plain = text.size() <= kMaxLength ? runtime::PlainNumber::of(text) : std::nullopt;
  if (!plain) return encode_any_numeric(out, text);
  const auto scale = static_cast<std::uint64_t>(plain->scale), fraction_digits = (scale + 3) / 4;
  const auto number = plain->magnitude * static_cast<std::uint64_t>(runtime::kPowersOfTen[4 * fraction_digits - scale]);
  const auto high = number / (kBase * kBase), low = number % (kBase * kBase);
  const auto digits = high / kBase << 48 | high % kBase << 32 | low / kBase << 16 | low % kBase;
  const auto leading = static_cast<std::uint64_t>(digits == 0 ? 0 : std::countl_zero(digits) / 16);
  const auto count = 4 - leading - static_cast<std::uint64_t>(std::countr_zero(digits) / 16);
  const auto weight = digits == 0 ? 0 : (3 - leading - fraction_digits) & 0xffff;
  append_field_length(out, sizeof digits + 2 * count);
  append_big_endian(out, count << 48 | weight << 32 | (plain->is_negative ? kNegative : 0) << 16 | scale);
  append_big_endian(out, digits << 16 * leading);
  out.truncate(out.size() - 2 * (4 - count));
  return true;
}

bool encode_uuid(ByteBuffer& out, std::string_view text) {
  static constexpr auto kNibbles = [] {
    std::array<int, 256> nibbles{};
    nibbles.fill(-1);
    for (const std::string_view digits : {"0123456789abcdef", "0123456789ABCDEF"})
      for (int value = 0; const char digit : digits) nibbles[static_cast<unsigned char>(digit)] = value++;
    return nibbles;
  }();
  constexpr std::array<std::size_t, 16> kStarts{0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34};
  if (text.size() != 36 || text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-') return false;
  std::array<char, kStarts.size()> bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const int high = kNibbles[static_cast<unsigned char>(text[kStarts[i]])];
    const int low = kNibbles[static_cast<unsigned char>(text[kStarts[i] + 1])];
    if (high < 0 || low < 0) return false;
    bytes[i] = static_cast<char>(16 * high + low);
  }
  return encode_text(out, {bytes.data(), bytes.size()});
}

/// The server rounds nanoseconds in its own way.
template <runtime::DateTime::Form kForm>
bool encode_time(ByteBuffer& out, std::string_view text) {
  constexpr std::int64_t kSecondsUntil2000 = 946'684'800;
  const auto time = runtime::DateTime::parse(text);
  if (!time || time->form != kForm || time->nanos % 1000 != 0) return false;
  const auto seconds = time->seconds - kSecondsUntil2000;
  if constexpr (kForm == runtime::DateTime::Form::date)
    append_fixed_field(out, static_cast<std::int32_t>(seconds / runtime::kSecondsPerDay));
  else append_fixed_field(out, seconds * runtime::kMicros + time->nanos / 1000);
  return true;
}

}  // namespace

BinaryEncoder binary_encoder_of(std::int64_t type_oid) {
  switch (type_oid) {
    case 16: return encode_boolean;
    case 20: return encode_integer<std::int64_t>;
    case 21: return encode_integer<std::int16_t>;
    case 23: return encode_integer<std::int32_t>;
    case 25:                        // text
    case 114:                       // json
    case 1042:                      // char(n)
    case 1043: return encode_text;  // varchar
    case 700: return encode_number<float>;
    case 701: return encode_number<double>;
    case 1082: return encode_time<runtime::DateTime::Form::date>;
    case 1114: return encode_time<runtime::DateTime::Form::local>;
    case 1184: return encode_time<runtime::DateTime::Form::utc>;
    case 1700: return encode_numeric;
    case 2950: return encode_uuid;
    case 3802: return encode_jsonb;
    default: return nullptr;
  }
}

}  // namespace flexi::connectors::postgres
