// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/postgres/binary_cells.hpp"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <limits>
#include <utility>
#include <vector>

#include "core/bytes.hpp"
#include "drivers/changes/postgres/padding.hpp"
#include "runtime/values/value_text.hpp"

namespace flexi::drivers::changes {

namespace {

using core::ByteReader;
using runtime::ByteBuffer;
using runtime::DateTime;

constexpr std::int64_t kSecondsUntil2000 = 946'684'800;

template <typename Integer>
Integer big_endian_at(const char* at) {
  return boost::endian::big_to_native(runtime::load_bits<Integer>(at));
}

template <typename Integer>
Integer read_big_endian(ByteReader& in) {
  const auto bytes = in.bytes(sizeof(Integer));
  return bytes.empty() ? 0 : big_endian_at<Integer>(bytes.data());
}

bool print_hex(ByteBuffer& out, std::string_view bytes) {
  char* to = out.room(2 * bytes.size());
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    *to++ = "0123456789abcdef"[byte >> 4];
    *to++ = "0123456789abcdef"[byte & 15];
  }
  out.end_at(to);
  return true;
}

bool print_text(ByteBuffer& out, std::string_view bytes) {
  out += bytes;
  return true;
}

bool print_boolean(ByteBuffer& out, std::string_view bytes) {
  return bytes.size() == 1 && print_text(out, bytes.front() != 0 ? "t" : "f");
}
bool print_bytea(ByteBuffer& out, std::string_view bytes) { return print_hex(out.append("\\x"), bytes); }
bool print_jsonb(ByteBuffer& out, std::string_view bytes) {
  return bytes.starts_with('\1') && print_text(out, bytes.substr(1));  // after its version
}

template <typename Integer>
bool print_integer(ByteBuffer& out, std::string_view bytes) {
  if (bytes.size() != sizeof(Integer)) return false;
  out.end_at(runtime::write_integer(out.room(runtime::kMaxValueText), big_endian_at<Integer>(bytes.data())));
  return true;
}

bool print_uuid(ByteBuffer& out, std::string_view bytes) {
  if (bytes.size() != 16) return false;
  for (const std::size_t count : {4U, 2U, 2U, 2U}) {
    print_hex(out, bytes.substr(0, count));
    bytes.remove_prefix(count);
    out += '-';
  }
  return print_hex(out, bytes);
}

/// Its digits have the base 10,000, and the first one has the exponent `weight`.
bool print_numeric(ByteBuffer& out, std::string_view bytes) {
  constexpr std::uint16_t kNegative = 0x4000, kNan = 0xc000, kInfinity = 0xd000;
  if (bytes.size() < 8) return false;
  const auto word = [bytes](int index) {
    return big_endian_at<std::uint16_t>(bytes.data() + std::ptrdiff_t{2} * index);
  };
  const int count = word(0), weight = static_cast<std::int16_t>(word(1)), sign = word(2), scale = word(3);
  if (std::ssize(bytes) != 8 + 2 * count) return false;
  if (sign == kNan) return print_text(out, "NaN");
  if (sign >= kInfinity) return print_text(out, sign == kInfinity ? "Infinity" : "-Infinity");

  const auto digit = [&](int exponent) -> std::uint64_t {
    return exponent > weight || weight - exponent >= count ? 0 : word(4 + weight - exponent);
  };
  char* to = out.room(static_cast<std::size_t>(4 * std::max(weight, 0) + scale) + runtime::kMaxValueText);
  const auto print_digit = [&](int exponent) {
    to = runtime::write_last_digits(to, runtime::eight_digits(digit(exponent)), 4);
  };
  if (sign == kNegative) *to++ = '-';
  to = runtime::write_unsigned(to, digit(std::max(weight, 0)));
  for (int exponent = weight - 1; exponent >= 0; --exponent) print_digit(exponent);
  if (scale > 0) *to++ = '.';
  const char* const end = to + scale;
  for (int group = 0; 4 * group < scale; ++group) print_digit(-1 - group);
  out.end_at(end);
  return true;
}

/// Of days or microseconds since 2000.
template <typename Integer, DateTime::Form kForm, char kSeparator = ' '>
bool print_time(ByteBuffer& out, std::string_view bytes) {
  if (bytes.size() != sizeof(Integer)) return false;
  const auto count = big_endian_at<Integer>(bytes.data());
  if (count == std::numeric_limits<Integer>::max() || count == std::numeric_limits<Integer>::min())
    return print_text(out, count > 0 ? "infinity" : "-infinity");
  auto time = kForm == DateTime::Form::date ? DateTime{.seconds = count * runtime::kSecondsPerDay}
                                            : runtime::time_of_ticks<runtime::kMicros>(kForm, count);
  time.seconds += kSecondsUntil2000;
  const std::string_view zone = kSeparator == 'T' ? "+00:00" : "+00";
  out.end_at(runtime::write_date_time(out.room(runtime::kMaxValueText), time, kSeparator, zone));
  return true;
}

}  // namespace

/// Floating-point types are missing, because their text depends on the server's version.
PrintCell printer_of(std::uint32_t type) {
  switch (type) {
    case 16: return print_boolean;
    case 17: return print_bytea;
    case 20: return print_integer<std::int64_t>;
    case 21: return print_integer<std::int16_t>;
    case 23: return print_integer<std::int32_t>;
    case 25:
    case 1042:  // character
    case 1043:  // character varying
      return print_text;
    case 1082: return print_time<std::int32_t, DateTime::Form::date>;
    case 1114: return print_time<std::int64_t, DateTime::Form::local>;
    case 1184: return print_time<std::int64_t, DateTime::Form::utc>;
    case 1700: return print_numeric;
    case 2950: return print_uuid;
    case 3802: return print_jsonb;
    default: return nullptr;
  }
}

bool has_known_binary_form(std::uint32_t type) { return printer_of(type) != nullptr; }

bool print_iso_timestamp(ByteBuffer& out, std::string_view bytes) {
  return print_time<std::int64_t, DateTime::Form::local, 'T'>(out, bytes);
}

bool print_iso_timestamptz(ByteBuffer& out, std::string_view bytes) {
  return print_time<std::int64_t, DateTime::Form::utc, 'T'>(out, bytes);
}

bool split_binary_row(std::string_view row, std::span<const EventLayout::Field> fields,
                      std::span<const std::string> native_types, Tuple& cells, std::string& buffer) {
  cells.assign(fields.size(), {});
  ByteBuffer printed;
  printed.reserve(2 * row.size() + runtime::kMaxValueText);
  ByteReader in(row);
  if (read_big_endian<std::uint16_t>(in) != fields.size()) return false;
  std::vector<std::size_t> sizes(fields.size());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const auto size = read_big_endian<std::int32_t>(in);
    if (size == -1) continue;
    const auto start = printed.size();
    const auto print = printer_of(fields[i].column.type);
    if (!print || !print(printed, in.bytes(static_cast<std::uint32_t>(size)))) return false;
    cells[i].kind = TupleCell::Kind::text;
    sizes[i] = std::max(printed.size() - start, padded_width(native_types[i]));
    const auto padding = start + sizes[i] - printed.size();
    printed.end_at(std::fill_n(printed.room(padding), padding, ' '));
  }
  buffer = printed.view();
  ByteReader texts(buffer);
  for (std::size_t i = 0; i < cells.size(); ++i) cells[i].text = texts.bytes(sizes[i]);
  return !in.failed() && in.remaining() == 0;
}

}  // namespace flexi::drivers::changes
