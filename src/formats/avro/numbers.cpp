// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/numbers.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>

#include "drivers/changes/debezium/decimals.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::formats::avro {

using drivers::changes::ConnectDecimal;

std::optional<std::int64_t> parse_long(std::string_view text) { return drivers::changes::parse_int64(text); }

ExactNumber ExactNumber::of(std::string_view number) {
  constexpr std::int64_t kBeyondAnyType = 1'000'000'000;
  ExactNumber exact{.is_negative = number.starts_with('-')};
  if (const auto mark = number.find_first_of("eE"); mark != number.npos) {
    const auto written = parse_long(number.substr(mark + (number[mark + 1] == '+' ? 2 : 1)));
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
std::optional<Real> exact_real(std::string_view number) {
  Real real = 0;
  if (std::from_chars(number.begin(), number.end(), real).ec != std::errc()) return std::nullopt;
  if (number.size() <= std::numeric_limits<Real>::digits10 && std::isnormal(real)) return real;
  const auto wanted = ExactNumber::of(number);
  std::array<char, 128> text{};
  const auto prints_as_wanted = [&](auto... precision) {
    const auto end = std::to_chars(text.begin(), text.end(), real, std::chars_format::scientific, precision...);
    return end.ec == std::errc() && ExactNumber::of({text.begin(), end.ptr}).digits == wanted.digits;
  };
  return prints_as_wanted() || prints_as_wanted(static_cast<int>(wanted.digits.size()) - 1)
             ? std::optional(real)
             : std::nullopt;
}
template std::optional<float> exact_real(std::string_view);
template std::optional<double> exact_real(std::string_view);

std::optional<double> special_real(std::string_view text) {
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text == "Infinity") return std::numeric_limits<double>::infinity();
  if (text == "-Infinity") return -std::numeric_limits<double>::infinity();
  return std::nullopt;
}

template <class Real>
void append_real(std::string& json, Real number) {
  if (!std::isfinite(number)) {
    json += std::isnan(number) ? R"("NaN")" : number > 0 ? R"("Infinity")" : R"("-Infinity")";
    return;
  }
  std::array<char, 32> buffer{};
  const std::string_view text(buffer.begin(), std::to_chars(buffer.begin(), buffer.end(), number).ptr);
  json.append(text).append(text.find_first_of(".e") == text.npos ? ".0" : "");
}
template void append_real(std::string&, float);
template void append_real(std::string&, double);

std::string twos_complement(std::string_view integer) {
  const auto small = parse_long(integer);
  if (!small)
    return runtime::base64_decode(ConnectDecimal::parse(integer).value_or(ConnectDecimal{}).unscaled).value_or("");
  std::string bytes;
  for (auto rest = *small;; rest >>= 8) {
    bytes.insert(bytes.begin(), static_cast<char>(rest));
    if (rest >= -128 && rest <= 127) return bytes;
  }
}

bool append_decimal(std::string& json, std::string_view twos_complement, std::int64_t scale) {
  constexpr std::size_t kMaxBytes = 512;
  if (twos_complement.empty() || twos_complement.size() > kMaxBytes) return false;
  if (twos_complement.size() > 8 || scale < 0 || scale > 18) {
    const auto text = ConnectDecimal{.unscaled = runtime::base64_encode(twos_complement), .scale = scale}.str();
    json += text.value_or("");
    return text.has_value();
  }
  const bool is_negative = (twos_complement.front() & 0x80) != 0;
  std::uint64_t bits = is_negative ? UINT64_MAX : 0;
  for (const unsigned char byte : twos_complement) bits = bits << 8 | byte;
  const auto digits = std::to_string(is_negative ? -bits : bits);
  json.append(is_negative ? "-" : "")
      .append(static_cast<std::size_t>(std::max<std::int64_t>(scale + 1 - std::ssize(digits), 0)), '0')
      .append(digits);
  if (scale > 0) json.insert(json.end() - scale, '.');
  return true;
}

}  // namespace flexi::formats::avro
