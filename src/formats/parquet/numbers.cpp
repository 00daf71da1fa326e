// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/numbers.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <limits>

#include "formats/parquet/column_type.hpp"

namespace flexi::formats::parquet {

namespace {

constexpr auto kPowersOfTen = [] {
  std::array<Wide, kMaxDecimalDigits + 1> powers{1};
  for (std::size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

std::string significant_digits(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, number.find_first_of("eE")))
    if (c > '0' || (c == '0' && !digits.empty())) digits += c;
  return digits.erase(digits.find_last_not_of('0') + 1);
}

/// @return where the exponent begins
template <class Integer>
std::size_t read_mantissa(std::string_view json, std::size_t i, Number& number) {
  Integer mantissa = 0;
  int digits = 0;
  std::size_t fraction = 0;
  for (; i < json.size() && json[i] <= '9'; ++i) {
    if (json[i] == '.') {
      fraction = i + 1;
      continue;
    }
    if (digits < kMaxDecimalDigits) mantissa = mantissa * 10 + static_cast<Integer>(json[i] - '0');
    digits += mantissa != 0;
  }
  number = {.mantissa = mantissa, .digits = digits, .scale = fraction == 0 ? 0 : static_cast<int>(i - fraction)};
  return i;
}

}  // namespace

Number Number::of(std::string_view json) {
  constexpr int kHugeExponent = 500'000'000;  // beyond the length of any record
  Number number;
  const bool is_negative = json.starts_with('-');
  const auto sign = is_negative ? 1U : 0U;
  const auto i =
      json.size() <= 19 ? read_mantissa<std::uint64_t>(json, sign, number) : read_mantissa<Wide>(json, sign, number);
  if (i < json.size()) {
    int exponent = kHugeExponent;
    std::from_chars(json.begin() + i + (json[i + 1] == '+' ? 2 : 1), json.end(), exponent);
    number.scale -= std::clamp(exponent, -kHugeExponent, kHugeExponent);
  }
  number.looks_binary = i < json.size() || (is_negative && number.digits == 0);
  if (is_negative) number.mantissa = -number.mantissa;
  return number;
}

std::optional<Wide> Number::scaled(int precision, int to_scale) const {
  if (digits == 0) return 0;
  const int shift = to_scale - scale;
  if (digits > kMaxDecimalDigits || digits + shift > precision || digits + shift <= 0) return std::nullopt;
  const auto power = kPowersOfTen[static_cast<std::size_t>(std::abs(shift))];
  if (shift >= 0) return mantissa * power;
  return mantissa % power == 0 ? std::optional(mantissa / power) : std::nullopt;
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
  const auto digits = significant_digits(json);
  const auto prints_them = [&](auto... precision) {
    char text[40];
    return significant_digits({text,
                               std::to_chars(text, std::end(text), value, std::chars_format::scientific, precision...)
                                   .ptr}) == digits;
  };
  return prints_them() || (printed == Printed::any_length && digits.size() <= Limits::max_digits10 &&
                           prints_them(static_cast<int>(digits.size()) - 1));
}

void append_decimal(std::string& out, Wide mantissa, int scale) {
  char text[48];
  auto* begin = std::end(text);
  auto rest = mantissa < 0 ? -static_cast<__uint128_t>(mantissa) : static_cast<__uint128_t>(mantissa);
  for (; rest > UINT64_MAX; rest /= 10) *--begin = static_cast<char>('0' + rest % 10);
  for (auto low = static_cast<std::uint64_t>(rest); low > 0 || std::end(text) - begin <= scale; low /= 10)
    *--begin = static_cast<char>('0' + low % 10);
  if (mantissa < 0) out += '-';
  out.append(begin, static_cast<std::size_t>(std::end(text) - scale - begin));
  if (scale > 0) out.append(".").append(std::end(text) - scale, static_cast<std::size_t>(scale));
}

template <class Real>
void append_real(std::string& out, Real value) {
  if (!std::isfinite(value)) {
    out += std::isnan(value) ? "\"NaN\"" : value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
    return;
  }
  // Without an exponent, a large number would be printed with more digits than it has.
  constexpr auto kExactIntegers = static_cast<Real>(std::uint64_t{1} << std::numeric_limits<Real>::digits);
  char buffer[40];
  const auto result = std::abs(value) < kExactIntegers
                          ? std::to_chars(buffer, std::end(buffer), value)
                          : std::to_chars(buffer, std::end(buffer), value, std::chars_format::scientific);
  const std::string_view text(buffer, result.ptr);
  out += text;
  if (text.find_first_of(".e") == text.npos) out += ".0";
}

template std::optional<Wide> real_bits<float>(std::string_view);
template std::optional<Wide> real_bits<double>(std::string_view);
template bool survives_as<float>(std::string_view, Printed);
template bool survives_as<double>(std::string_view, Printed);
template void append_real(std::string&, float);
template void append_real(std::string&, double);

}  // namespace flexi::formats::parquet
