// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/value_range.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdlib>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "rows/decimal_text.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/plain_number.hpp"

namespace flexi::tables {

namespace {

template <class Number>
bool read_whole_number(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

bool is_integer_between(std::string_view text, std::int64_t least, std::uint64_t most) {
  if (std::int64_t negative = 0; text.starts_with('-')) return read_whole_number(text, negative) && negative >= least;
  std::uint64_t positive = 0;
  return read_whole_number(text, positive) && positive <= most;
}

bool is_single_precision(std::string_view text) {
  float number = 0;
  if (!read_whole_number(text, number)) return false;
  char printed[32];
  const auto* end = std::to_chars(printed, std::end(printed), number, std::chars_format::scientific).ptr;
  return rows::significant_digits({printed, end}) == rows::significant_digits(text);
}

bool is_decimal_of(std::string_view text, std::size_t digits, std::size_t scale) {
  const auto plain = runtime::PlainNumber::of(text);
  if (plain && plain->fits(static_cast<int>(digits), static_cast<int>(scale))) return true;
  if (text.starts_with('-')) text.remove_prefix(1);
  const auto mantissa = text.substr(0, std::min(text.find('e'), text.find('E')));
  if (!std::ranges::all_of(mantissa, [](char c) { return c == '.' || (c >= '0' && c <= '9'); })) return false;
  const auto point = static_cast<std::int64_t>(std::min(mantissa.find('.'), mantissa.size()));
  const auto first = mantissa.find_first_not_of("0.");
  if (first == mantissa.npos) return true;
  const auto exponent =
      mantissa == text
          ? 0
          : std::clamp(std::strtol(std::string(text.substr(mantissa.size() + 1)).c_str(), nullptr, 10), -9999L, 9999L);
  const auto power_at = [&](std::size_t at) {
    const auto distance = point - static_cast<std::int64_t>(at);
    return exponent + (distance > 0 ? distance - 1 : distance);
  };
  return power_at(first) < static_cast<std::int64_t>(digits - scale) &&
         -power_at(mantissa.find_last_not_of("0.")) <= static_cast<std::int64_t>(scale);
}

/// @param pattern a digit or f stands for any digit up to that one
bool has_form(std::string_view text, std::string_view pattern) {
  return std::ranges::equal(text, pattern, [](char c, char limit) {
    if (std::isalnum(limit) == 0) return c == limit;
    return c <= limit && ((c >= '0' && c <= '9') || c >= 'a');
  });
}

bool is_time_of_day(std::string_view text) {
  constexpr std::string_view kPattern = "29:59:59.999999";
  return text.size() >= kPattern.find('.') && text < "24" && has_form(text, kPattern.substr(0, text.size()));
}

bool is_canonical_address(const std::string& text) {
  const int family = !text.contains(':') ? AF_INET : AF_INET6;
  in6_addr address{};
  char printed[INET6_ADDRSTRLEN] = "";
  return ::inet_pton(family, text.c_str(), &address) == 1 && ::inet_ntop(family, &address, printed, sizeof printed) &&
         text == printed;
}

}  // namespace

ValueRange::ValueRange(const rows::DataType& type) {
  using rows::Kind;
  if (rows::is_integer(type.kind)) {
    const bool is_signed = type.kind <= Kind::int64;
    form_ = Form::integer;
    most_ = std::numeric_limits<std::uint64_t>::max() >> (64 - 8 * type.value_bytes() + (is_signed ? 1 : 0));
    if (is_signed) least_ = -static_cast<std::int64_t>(most_) - 1;
    return;
  }
  size_ = type.kind == Kind::decimal ? static_cast<std::size_t>(type.precision) : type.length;
  scale_ = static_cast<std::size_t>(type.scale);
  switch (type.kind) {
    case Kind::boolean: form_ = Form::boolean; break;
    case Kind::float32: form_ = Form::single_precision; break;
    case Kind::time: form_ = Form::time; break;
    case Kind::uuid: form_ = Form::uuid; break;
    case Kind::json: form_ = Form::json; break;
    case Kind::list: form_ = Form::list; break;
    case Kind::decimal: form_ = size_ > 0 ? Form::decimal : Form::all; break;
    case Kind::text: form_ = size_ > 0 ? Form::text : Form::all; break;
    case Kind::bytes: form_ = size_ > 0 ? Form::bytes : Form::all; break;
    default: break;
  }
}

bool ValueRange::contains(std::string_view text) const {
  const auto begins_character = [](char c) { return (c & 0xc0) != 0x80; };
  switch (form_) {
    case Form::boolean: return text == "0" || text == "1" || text == "false" || text == "true";
    case Form::integer: return is_integer_between(text, least_, most_);
    case Form::decimal: return is_decimal_of(text, size_, scale_);
    case Form::single_precision: return is_single_precision(text);
    case Form::text:
      return text.size() <= size_ || std::cmp_less_equal(std::ranges::count_if(text, begins_character), size_);
    case Form::bytes: return text.size() <= size_;
    case Form::time: return is_time_of_day(text);
    case Form::uuid: return has_form(text, "ffffffff-ffff-ffff-ffff-ffffffffffff");
    case Form::compact_uuid: return has_form(text, "ffffffffffffffffffffffffffffffff");
    case Form::address: return is_canonical_address(std::string(text));
    case Form::json: return !text.starts_with('"');  // that is what text becomes which is no JSON
    case Form::binary_json: return !text.contains("\\u0000") && !runtime::has_repeated_name(text);
    case Form::list: return false;
    case Form::all: break;
  }
  return true;
}

bool ValueRange::contains_field(const runtime::JsonMember& field) const {
  using Kind = runtime::JsonMember::Kind;
  const auto text = field.text;
  if (field.kind == Kind::null) return true;
  if (form_ == Form::json && field.kind == Kind::string)
    return (text.starts_with('{') || text.starts_with('[')) && runtime::is_json(text);
  if (form_ == Form::bytes && text.starts_with("\\x")) return text.size() <= 2 + 2 * size_;
  return contains(text);
}

}  // namespace flexi::tables
