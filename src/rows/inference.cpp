// SPDX-License-Identifier: Apache-2.0
#include "rows/inference.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <utility>

#include "rows/value_patterns.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/values/plain_number.hpp"

namespace flexi::rows {

namespace {

constexpr std::array<std::pair<Type, std::string_view>, 10> kInferredNames{
    {{Type::other, "null"},
     {Type::boolean, "boolean"},
     {Type::integer, "integer"},
     {Type::decimal, "decimal"},
     {Type::text, "text"},
     {Type::date, "date"},
     {Type::timestamp, "timestamp"},
     {Type::timestamptz, "timestamptz"},
     {Type::uuid, "uuid"},
     {Type::json, "json"}}};
constexpr std::string_view kRewrittenSuffix = ", rewritten", kLayoutInfix = " like ";

bool is_ascii_digit(char c) { return c >= '0' && c <= '9'; }

/// @param pattern 0 stands for a decimal digit, and x for a lower-case hexadecimal one
bool has_pattern(std::string_view text, std::string_view pattern) {
  return std::ranges::equal(text, pattern, [](char c, char wanted) {
    return wanted == '0'   ? is_ascii_digit(c)
           : wanted == 'x' ? is_ascii_digit(c) || (c >= 'a' && c <= 'f')
                           : c == wanted;
  });
}

int two_digits_at(std::string_view text, std::size_t at) { return (text[at] - '0') * 10 + text[at + 1] - '0'; }

/// @param number in JSON's syntax
/// @param fallback for a number beyond the range of decimals
Type type_of_number(std::string_view number, Type fallback) {
  constexpr std::size_t kMaxDigits = 1'000, kMaxExponentDigits = 3;
  std::int64_t integer = 0;
  const auto [end, error] = std::from_chars(number.begin(), number.end(), integer);
  if (error == std::errc() && end == number.end()) return Type::integer;
  const bool has_long_exponent =
      number.find_first_of("eE") != number.npos && number.size() - number.find_last_of("eE+-") - 1 > kMaxExponentDigits;
  return number.size() > kMaxDigits || has_long_exponent ? fallback : Type::decimal;
}

/// For most cells, such as 17 and -2.50, which are stored as they are written.
/// @return Type::other for any other text
Type type_of_plain_number(std::string_view cell, const runtime::CellOptions& cells) {
  const auto number = runtime::PlainNumber::of(cell);
  if (!number) return Type::other;
  if (number->scale == 0) return Type::integer;
  return cells.decimal.empty() || cells.decimal == "." ? Type::decimal : Type::other;
}

std::optional<InferredValue> infer_number_cell(std::string_view cell, const runtime::CellOptions& cells) {
  if (const auto type = type_of_plain_number(cell, cells); type != Type::other)
    return InferredValue{.type = {.type = type}};
  const auto digits = cell.substr(cell.starts_with('-') ? 1 : 0);
  if (digits.empty() || !is_ascii_digit(digits.front()) || !is_ascii_digit(digits.back())) return std::nullopt;
  if (!std::ranges::all_of(digits, [](char c) { return is_ascii_digit(c) || c == '.' || c == ','; }))
    return std::nullopt;
  const bool has_comma = digits.contains(','), may_be_ip_address = !has_comma && std::ranges::count(digits, '.') == 3;
  if (has_pattern(digits.substr(0, 2), "00") && digits.front() == '0') return std::nullopt;
  if (may_be_ip_address || (has_comma && cells.decimal != "," && cells.decimal != ".")) return std::nullopt;
  auto number = runtime::read_number(cell, cells);
  const auto type = number ? type_of_number(number.value(), Type::text) : Type::text;
  if (type == Type::text) return std::nullopt;
  const bool is_negative_zero = cell.starts_with('-') && digits.find_first_not_of("0.,") == digits.npos;
  if (number.value() == cell && !is_negative_zero) return InferredValue{.type = {.type = type}};
  return InferredValue{.type = {.type = type, .is_rewritten = true}, .rewritten = std::move(number).value()};
}

/// Whether programs print floats like this: 1.5e-05, 1e+05, 1E-05 or 1.0E10. Codes look like 1E10, 12e4 or 4E-101.
bool has_float_notation(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.size() < 4 || !is_ascii_digit(text.front()) || !is_ascii_digit(text.back())) return false;
  if (text[1] == '.' || text[1] == ',') return is_ascii_digit(text[2]) && text.find_first_of("eE") != text.npos;
  const bool has_sign = text[2] == '+' || text[2] == '-';
  return has_sign && (text[1] == 'e' || (text[1] == 'E' && has_pattern(text.substr(3), "00")));
}

std::optional<InferredValue> infer_float_cell(std::string_view cell, const runtime::CellOptions& cells) {
  if (!has_float_notation(cell)) return std::nullopt;
  auto number = runtime::read_number(cell, cells);
  if (!number || type_of_number(number.value(), Type::text) == Type::text) return std::nullopt;
  return InferredValue{.type = {.type = Type::decimal, .is_rewritten = true}, .rewritten = std::move(number).value()};
}

/// As has_pattern() without x, for 1 to 32 bytes and a pattern of their size.
[[gnu::always_inline]] inline bool has_digits_like(std::string_view text, std::string_view pattern) {
  using runtime::ByteVector;
  const auto matches = [](ByteVector bytes, ByteVector wanted) {
    return runtime::match_mask((bytes == wanted) | ((wanted == '0') & ((bytes ^ '0') <= 9))) == 0xffff;
  };
  const auto size = text.size();
  if (size < sizeof(ByteVector))
    return matches(runtime::load_short(text.data(), size), runtime::load_short(pattern.data(), size));
  const auto matches_at = [&](std::size_t at) {
    return matches(runtime::load_bits<ByteVector>(&text[at]), runtime::load_bits<ByteVector>(&pattern[at]));
  };
  return matches_at(0) && matches_at(size - sizeof(ByteVector));
}

/// @param text begins like 0000-00-00
[[gnu::always_inline]] inline bool is_existing_day(std::string_view text) {
  const int month = two_digits_at(text, 5), day = two_digits_at(text, 8);
  if (text.starts_with("0000") || month < 1 || month > 12 || day < 1) return false;
  return day <= 28 || (std::chrono::year(two_digits_at(text, 0) * 100 + two_digits_at(text, 2)) / month / day).ok();
}

bool is_iso_date(std::string_view text) {
  return text.size() == 10 && has_digits_like(text, "0000-00-00") && is_existing_day(text);
}

bool is_iso_zone(std::string_view zone) {
  if (!zone.starts_with('+') && !zone.starts_with('-')) return zone == "Z";
  const bool has_minutes = has_pattern(zone.substr(1), "00:00") && two_digits_at(zone, 4) < 60;
  return (has_minutes || has_pattern(zone.substr(1), "00")) && two_digits_at(zone, 1) < 15;
}

/// Leaves out what databases round or carry over: more than six fractional digits, leap seconds and 24:00.
std::optional<InferredType> infer_iso_time(std::string_view text) {
  constexpr std::size_t kDateLength = 10, kClockAt = 11;
  constexpr std::string_view kClock = "00:00:00.000000";
  if (!is_iso_date(text.substr(0, kDateLength))) return std::nullopt;
  if (text.size() == kDateLength) return InferredType{.type = Type::date};
  if (text[kDateLength] != 'T' && text[kDateLength] != ' ') return std::nullopt;
  const auto begins_zone = [](char c) { return c == 'Z' || c == '+' || c == '-'; };
  const auto* zone_at = std::find_if(text.begin() + kClockAt, text.end(), begins_zone);
  const std::string_view clock(text.begin() + kClockAt, zone_at), zone(zone_at, text.end());
  const auto pattern = kClock.substr(0, clock.size());
  if ((clock.size() != 5 && clock.size() != 8 && clock.size() < 10) || !has_pattern(clock, pattern))
    return std::nullopt;
  if (two_digits_at(clock, 0) > 23 || two_digits_at(clock, 3) > 59 ||
      (clock.size() > 5 && two_digits_at(clock, 6) > 59))
    return std::nullopt;
  if (!zone.empty() && !is_iso_zone(zone)) return std::nullopt;
  InferredType type{.type = zone.empty() ? Type::timestamp : Type::timestamptz, .layout = std::string(text)};
  std::replace_if(type.layout.begin(), type.layout.end() - std::ssize(zone), is_ascii_digit, '0');
  return type;
}

/// Only on request, and not for what may be a version such as 1.2.10.
std::optional<InferredValue> infer_local_date(std::string_view text, const runtime::CellOptions& cells) {
  if (cells.dates.empty()) return std::nullopt;
  const auto day = text.substr(0, text.find_first_of(" T"));
  const auto first = day.find_first_of("./-"), last = day.find_last_of("./-");
  if (first == last || day[first] != day[last]) return std::nullopt;
  if (first != 4 && day.size() - last != 5 && !(first == 2 && last == 5 && day.size() == 8)) return std::nullopt;
  const auto read = runtime::read_date(text, cells);
  auto iso = read ? read.value().value_or("") : "";
  const auto type = infer_iso_time(iso);
  if (!type) return std::nullopt;
  return InferredValue{.type = {.type = type->type, .is_rewritten = true}, .rewritten = std::move(iso)};
}

}  // namespace

bool is_time_like(std::string_view text, std::string_view layout) {
  constexpr std::size_t kDateLength = 10, kSecondsAt = 17;
  if (text.size() != layout.size() || text.size() < kDateLength) return false;
  if (!has_digits_like(text, layout) || !is_existing_day(text)) return false;
  if (text.size() == kDateLength) return true;
  for (const auto zone_at : {layout.size() - 3, layout.size() - 6})
    if ((layout[zone_at] == '+' || layout[zone_at] == '-') && !text.ends_with(layout.substr(zone_at))) return false;
  const bool has_seconds = layout.size() > kSecondsAt && layout[kSecondsAt - 1] == ':';
  return two_digits_at(text, 11) < 24 && text[14] < '6' && (!has_seconds || text[kSecondsAt] < '6');
}

bool is_plain_timestamp(std::string_view text) {
  constexpr std::size_t kWholeSeconds = 19;
  if (text.size() < kWholeSeconds || text.size() == kWholeSeconds + 1) return false;
  constexpr std::string_view kWithT = "0000-00-00T00:00:00.000000", kWithSpace = "0000-00-00 00:00:00.000000";
  return is_time_like(text, (text[10] == 'T' ? kWithT : kWithSpace).substr(0, text.size()));
}

bool is_lower_case_uuid(std::string_view text) { return has_pattern(text, "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"); }

std::string InferredType::str() const {
  const auto* found = std::ranges::find(kInferredNames, type, &std::pair<Type, std::string_view>::first);
  std::string text(found == kInferredNames.end() ? "text" : found->second);
  if (is_rewritten) text += kRewrittenSuffix;
  else if (!layout.empty()) text.append(kLayoutInfix).append(layout);
  return text;
}

std::optional<InferredType> InferredType::parse(std::string_view text) {
  const auto name = text.substr(0, text.find_first_of(", ")), rest = text.substr(name.size());
  const auto* found = std::ranges::find(kInferredNames, name, &std::pair<Type, std::string_view>::second);
  if (found == kInferredNames.end()) return std::nullopt;
  if (rest.empty() || rest == kRewrittenSuffix)
    return InferredType{.type = found->first, .is_rewritten = !rest.empty()};
  if (!rest.starts_with(kLayoutInfix)) return std::nullopt;
  auto example = infer_iso_time(std::string(rest.substr(kLayoutInfix.size())).replace(0, 10, "2000-01-01"));
  return example && example->str() == text ? example : std::nullopt;
}

InferredValue infer_value(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& cells) {
  using Kind = runtime::JsonMember::Kind;
  const auto text = field.text;
  const auto plain = [](Type type) { return InferredValue{.type = {.type = type}}; };
  if (field.kind == Kind::null) return {};
  if (field.kind == Kind::array || field.kind == Kind::object) return plain(Type::json);
  const bool is_boolean = text == "true" || text == "false";
  if (field.kind == Kind::scalar) return plain(is_boolean ? Type::boolean : type_of_number(text, Type::json));
  if (cells.is_null(text) || (is_cell && text.empty())) return {};
  if (is_cell && is_boolean) return plain(Type::boolean);
  if (auto number = is_cell ? infer_number_cell(text, cells) : std::nullopt) return std::move(*number);
  if (auto time = infer_iso_time(text)) return {.type = std::move(*time)};
  if (auto date = infer_local_date(text, cells)) return std::move(*date);
  if (auto real = is_cell ? infer_float_cell(text, cells) : std::nullopt) return std::move(*real);
  return plain(is_lower_case_uuid(text) ? Type::uuid : Type::text);
}

InferredType widened(const InferredType& column, const InferredType& value) {
  if (value.type == Type::other || column.type == Type::json || column == value) return column;
  if (column.type == Type::other) return value;
  const auto is_exact_number = [](Type type) { return type == Type::integer || type == Type::decimal; };
  const bool is_rewritten = column.is_rewritten || value.is_rewritten || column.layout != value.layout;
  if (column.type == value.type) return {.type = column.type, .is_rewritten = is_rewritten};
  if (is_exact_number(column.type) && is_exact_number(value.type))
    return {.type = Type::decimal, .is_rewritten = is_rewritten};
  return {.type = Type::text};
}

bool can_widen(const InferredType& stored, const InferredType& wanted) {
  return !stored.is_rewritten || wanted.type != Type::text;
}

}  // namespace flexi::rows
