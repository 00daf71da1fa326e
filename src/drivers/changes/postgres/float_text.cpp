// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/postgres/float_text.hpp"

#include <bit>
#include <boost/endian/conversion.hpp>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <type_traits>

#include "runtime/values/value_text.hpp"

namespace flexi::drivers::changes {

namespace {

/// Whether the text is exactly between the number and a neighbour. Only a reader that rounds to even would get the
/// number back, so the server prints further digits.
/// @param text scientific, of a positive whole number
template <class Real>
bool is_halfway(std::string_view text, Real number) {
  constexpr int kMaxFives = 23;  // more would exceed a mantissa
  const auto mark = text.find('e');
  __uint128_t odd_part = 0;
  int exponent = 0;
  std::from_chars(text.begin() + mark + 2, text.end(), exponent);
  ++exponent;
  for (const char c : text.substr(0, mark)) {
    if (c == '.') continue;
    odd_part = 10 * odd_part + static_cast<unsigned>(c - '0');
    --exponent;
  }
  if (exponent < 0 || exponent > kMaxFives) return false;
  odd_part >>= std::countr_zero(static_cast<std::uint64_t>(odd_part));
  for (; exponent > 0; --exponent) odd_part *= 5;

  constexpr int kBits = std::numeric_limits<Real>::digits;
  const auto mantissa = static_cast<std::uint64_t>(std::ldexp(std::frexp(number, &exponent), kBits));
  const auto lower = std::has_single_bit(mantissa) ? 4 * mantissa - 1 : 2 * mantissa - 1;
  return odd_part == lower || odd_part == 2 * mantissa + 1;
}

/// @param number so large that it is whole
template <class Real>
char* write_large_float(char* to, Real number) {
  char* const limit = to + runtime::kMaxValueText - 1;
  char* end = std::to_chars(to, limit, number, std::chars_format::scientific).ptr;
  const auto reads_back = [&] {
    Real read = 0;
    std::from_chars(to, end, read);
    return read == number;
  };
  if (!is_halfway({to, end}, number)) return end;
  for (int places = 1; places < std::numeric_limits<Real>::max_digits10; ++places) {
    end = std::to_chars(to, limit, number, std::chars_format::scientific, places).ptr;
    if (reads_back() && !is_halfway({to, end}, number)) break;
  }
  return end;
}

template <class Real>
char* write_positive_float(char* to, Real number) {
  constexpr Real kLeastFixed = std::is_same_v<Real, float> ? Real{1e-4F} : Real(1e-4);
  constexpr Real kLeastLarge = std::is_same_v<Real, float> ? Real{1e6F} : Real(1e15);
  constexpr Real kLeastSparse = Real{std::uint64_t{1} << std::numeric_limits<Real>::digits};
  if (number >= kLeastSparse) return write_large_float(to, number);
  const bool is_fixed = number == 0 || (number >= kLeastFixed && number < kLeastLarge);
  const auto format = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
  return std::to_chars(to, to + runtime::kMaxValueText - 1, number, format).ptr;
}

}  // namespace

template <class Real>
bool print_float(runtime::ByteBuffer& out, std::string_view bytes) {
  using Bits = std::conditional_t<std::is_same_v<Real, float>, std::uint32_t, std::uint64_t>;
  if (bytes.size() != sizeof(Real)) return false;
  const auto number = std::bit_cast<Real>(boost::endian::big_to_native(runtime::load_bits<Bits>(bytes.data())));
  if (std::signbit(number) && !std::isnan(number)) out += '-';
  if (std::isnan(number)) out += "NaN";
  else if (std::isinf(number)) out += "Infinity";
  else out.end_at(write_positive_float(out.room(runtime::kMaxValueText), std::abs(number)));
  return true;
}

template bool print_float<float>(runtime::ByteBuffer&, std::string_view);
template bool print_float<double>(runtime::ByteBuffer&, std::string_view);

}  // namespace flexi::drivers::changes
