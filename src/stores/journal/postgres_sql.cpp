// SPDX-License-Identifier: Apache-2.0
// Source: PostgreSQL, array_send(): dimensions, a flag for nulls, the element type, length and lower bound, then the
// sized elements
#include "stores/journal/postgres_sql.hpp"

#include <boost/endian/conversion.hpp>

namespace flexi::stores::journal {

namespace {

constexpr std::uint32_t kByteaType = 17, kBigintType = 20;
constexpr std::size_t kArrayHeaderBytes = 20;

void append_big_endian(std::string& out, auto number) {
  const auto big = boost::endian::native_to_big(number);
  out.append(reinterpret_cast<const char*>(&big), sizeof big);
}

}  // namespace

void Parameters::append_number(std::string& out, std::int64_t number) { append_big_endian(out, number); }

void Parameters::store_length(std::string& out, std::size_t start) {
  boost::endian::store_big_u32(reinterpret_cast<unsigned char*>(out.data()) + start - 4,
                               static_cast<std::uint32_t>(out.size() - start));
}

std::string& Parameters::begin_array(bool of_bytes, std::size_t count) {
  auto& out = values_.emplace_back(pg::Value{.binary = true}).bytes;
  for (const auto number : {1U, 0U, of_bytes ? kByteaType : kBigintType, static_cast<std::uint32_t>(count), 1U})
    append_big_endian(out, number);
  return out;
}

std::vector<std::int64_t> Fields::numbers() {
  const auto array = view();
  std::vector<std::int64_t> all;
  for (auto at = kArrayHeaderBytes + 4; at + 8 <= array.size(); at += 12)
    all.push_back(boost::endian::load_big_s64(reinterpret_cast<const unsigned char*>(array.data()) + at));
  return all;
}

}  // namespace flexi::stores::journal
