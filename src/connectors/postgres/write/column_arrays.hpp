// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/endian/conversion.hpp>

#include "connectors/postgres/write/statements.hpp"

namespace flexi::connectors::postgres {

/// One array for each column, in the binary format: dimensions, flags, element type, length, lower bound, and the sized
/// elements.
class ColumnArrays {
 public:
  ColumnArrays(Columns columns, const Target& target) {
    for (const auto* column : columns) {
      auto& array = arrays_.emplace_back(pg::Value{.binary = true});
      for (auto number : {1U, 0U, is_raw(column, target) ? kByteaOid : kTextOid, 0U, 1U})
        append_int32(array.bytes, number);
    }
  }

  void add(const Row& row) {
    constexpr std::size_t kLengthAt = 12;
    ++rows_;
    for (std::size_t i = 0; i < arrays_.size(); ++i) {
      auto& bytes = arrays_[i].bytes;
      append_int32(bytes, row.cells[i] ? row.cells[i]->size() : kNullLength);
      bytes += row.cells[i].value_or("");
      boost::endian::store_big_u32(reinterpret_cast<unsigned char*>(bytes.data()) + kLengthAt, rows_);
    }
  }

  const std::vector<pg::Value>& values() const { return arrays_; }
  std::size_t size() const { return rows_; }

 private:
  static constexpr std::uint32_t kByteaOid = 17, kTextOid = 25, kNullLength = 0xffff'ffff;

  static void append_int32(std::string& out, std::size_t number) {
    const auto big = boost::endian::native_to_big(static_cast<std::uint32_t>(number));
    out.append(reinterpret_cast<const char*>(&big), sizeof big);
  }

  std::vector<pg::Value> arrays_;
  std::uint32_t rows_ = 0;
};

}  // namespace flexi::connectors::postgres
