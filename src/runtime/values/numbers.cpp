// SPDX-License-Identifier: Apache-2.0
#include "runtime/values/numbers.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <limits>
#include <type_traits>

#include "runtime/values/value_text.hpp"

namespace flexi::runtime {

std::string significant_digits(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, std::min(number.find('e'), number.find('E'))))
    if (c > '0' || (c == '0' && !digits.empty())) digits += c;
  return digits.erase(digits.find_last_not_of('0') + 1);
}

int Number::exponent_of(std::string_view text) {
  constexpr int kHugeExponent = 500'000'000;  // beyond the length of any record
  int exponent = kHugeExponent;
  std::from_chars(text.begin() + (text.starts_with('+') ? 1 : 0), text.end(), exponent);
  return std::clamp(exponent, -kHugeExponent, kHugeExponent);
}

std::string_view Number::without_excess_zeros(std::string_view json) noexcept {
  if (json.size() <= kWideDigits) return json;
  const auto point = json.find('.');
  const auto first = json.find_first_of("123456789");
  if (point == json.npos || first == json.npos || json.find_first_of("eE") != json.npos) return json;
  const auto digit_count = json.size() - first - (point > first ? 1 : 0);
  if (digit_count <= kWideDigits) return json;
  const auto last = std::max(json.find_last_not_of('0'), point + 1);
  return json.substr(0, last + 1);
}

ExactNumber ExactNumber::of(std::string_view number) {
  constexpr std::int64_t kBeyondAnyType = 1'000'000'000;
  ExactNumber exact{.is_negative = number.starts_with('-')};
  if (const auto mark = number.find_first_of("eE"); mark != number.npos) {
    const auto written = parse_int64(number.substr(mark + (number[mark + 1] == '+' ? 2 : 1)));
    exact.exponent = std::clamp(written.value_or(kBeyondAnyType), -kBeyondAnyType, kBeyondAnyType);
    number = number.substr(0, mark);
  }
  if (const auto point = number.find('.'); point != number.npos) exact.exponent -= std::ssize(number.substr(point + 1));
  exact.written_scale = std::max<std::int64_t>(-exact.exponent, 0);
  for (const char c : number)
    if (c > '0' || (c == '0' && !exact.digits.empty())) exact.digits += c;
  for (; exact.digits.ends_with('0'); ++exact.exponent) exact.digits.pop_back();
  if (exact.digits.empty()) exact.exponent = 0;
  return exact;
}

std::int64_t ExactNumber::integer_digits() const { return std::max<std::int64_t>(std::ssize(digits) + exponent, 0); }

std::optional<std::string> ExactNumber::unscaled(std::int64_t precision, std::int64_t scale) const {
  if (digits.empty()) return "0";
  const auto zeros = exponent + scale;
  if (zeros < 0 || std::ssize(digits) + zeros > precision) return std::nullopt;
  return ((is_negative ? "-" : "") + digits).append(static_cast<std::size_t>(zeros), '0');
}

template <class Real>
std::optional<Wide> real_bits(std::string_view text) {
  Real value{};
  if (std::from_chars(text.begin(), text.end(), value).ec != std::errc()) return std::nullopt;
  Wide bits = 0;
  std::memcpy(&bits, &value, sizeof value);
  return bits;
}

template <class Real>
bool survives_as(std::string_view json, Printed printed) {
  using Limits = std::numeric_limits<Real>;
  if (json.size() <= Limits::digits10 && std::ranges::all_of(json, [](char c) { return c <= '9'; })) return true;
  Real value{};
  if (std::from_chars(json.begin(), json.end(), value).ec != std::errc()) return false;
  // Most programs print the shortest form. That of a large whole number has more digits than identify it.
  char shortest[kMaxValueText];
  const std::string_view usual(shortest, std::to_chars(shortest, std::end(shortest), value).ptr);
  if (json == usual && json.contains('.')) return true;
  const auto digits = significant_digits(json);
  constexpr std::size_t kMaxExpandedDigits = 120;
  const auto prints_them = [&](auto... precision) {
    char text[kMaxExpandedDigits + 16];
    return significant_digits({text,
                               std::to_chars(text, std::end(text), value, std::chars_format::scientific, precision...)
                                   .ptr}) == digits;
  };
  if (prints_them()) return true;
  const std::size_t max_digits = printed == Printed::expanded ? kMaxExpandedDigits : Limits::max_digits10;
  return printed != Printed::shortest && digits.size() <= max_digits &&
         prints_them(static_cast<int>(digits.size()) - 1);
}

void append_decimal(std::string& out, Wide mantissa, int scale) {
  char text[kMaxValueText];
  out.append(text, static_cast<std::size_t>(write_decimal(text, mantissa, scale) - text));
}

template <class Real>
void append_real(std::string& out, Real value, LargeReals large) {
  if (!std::isfinite(value)) {
    out += std::isnan(value) ? "\"NaN\"" : value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
    return;
  }
  // Without an exponent, a large number would be printed with more digits than it has.
  constexpr auto kExactIntegers = static_cast<Real>(std::uint64_t{1} << std::numeric_limits<Real>::digits);
  char buffer[kMaxValueText];
  const char* end = nullptr;
  if (std::abs(value) >= kExactIntegers && large == LargeReals::with_exponent)
    end = std::to_chars(buffer, std::end(buffer), value, std::chars_format::scientific).ptr;
  else if constexpr (std::is_same_v<Real, double>) end = write_shortest(buffer, value);
  else end = std::to_chars(buffer, std::end(buffer), value).ptr;
  const std::string_view text(buffer, end);
  out += text;
  if (!has_byte(text, [](ByteVector bytes) { return (bytes == '.') | (bytes == 'e'); })) out += ".0";
}

template std::optional<Wide> real_bits<float>(std::string_view);
template std::optional<Wide> real_bits<double>(std::string_view);
template bool survives_as<float>(std::string_view, Printed);
template bool survives_as<double>(std::string_view, Printed);
template void append_real(std::string&, float, LargeReals);
template void append_real(std::string&, double, LargeReals);

}  // namespace flexi::runtime
