// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "formats/parquet/column_type.hpp"
#include "formats/parquet/duckdb_api.hpp"
#include "formats/parquet/numbers.hpp"
#include "formats/parquet/times.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::formats::parquet {

/// @param has_int96 whether the file has such timestamps
/// @return none if it cannot be read
std::optional<DataType> column_type_of(const duck::Owned<duck::Type>& type, bool has_int96);

/// Turns one column of DuckDB's chunks into JSON.
/// Lifetime/threads: one thread; the type outlives it
class VectorReader {
 public:
  /// For write_usual().
  static constexpr std::size_t kMaxUsualBytes = 256;

  explicit VectorReader(const DataType& type);

  const DataType& type() const { return type_; }
  void attach(duck::Vector* vector);
  bool is_null(duck::Index row) const {
    return validity_ ? (validity_[row / 64] >> row % 64 & 1) == 0 : is_always_null_;
  }
  /// Of a row that is not null.
  std::string_view text(duck::Index row) const { return at<duck::String>(row).view(); }
  Wide integer(duck::Index row) const;
  /// Writes a short value of a common type, which is not null.
  /// @param to has room for kMaxUsualBytes, and all of them may change
  /// @return the end of its JSON; null: it needs append()
  [[gnu::always_inline]] char* write_usual(char* to, duck::Index row) const { return write_usual_(*this, to, row); }
  /// Appends any value, but stops soon after kMaxRecordBytes.
  /// @return false if a JSON value is invalid, and was appended as a string
  bool append(runtime::ByteBuffer& out, duck::Index row) const;

 private:
  using Write = char* (*)(const VectorReader& reader, char* to, duck::Index row);

  static Write usual_writer(const DataType& type);
  template <class Value>
  const Value& at(duck::Index row) const {
    return static_cast<const Value*>(data_)[row];
  }
  bool append_fields(runtime::ByteBuffer& out, duck::Index row) const;
  bool append_entries(runtime::ByteBuffer& out, duck::Index row) const;
  /// For the types whose text needs no escapes.
  void append_unquoted(runtime::ByteBuffer& out, duck::Index row) const;
  template <std::int64_t kTicksPerSecond>
  void append_moment(runtime::ByteBuffer& out, duck::Index row, Moment::Form form) const;

  const DataType& type_;
  const std::size_t value_bytes_;
  const bool is_always_null_;
  const Write write_usual_;
  std::string label_;
  std::vector<VectorReader> children_;
  const void* data_ = nullptr;
  const std::uint64_t* validity_ = nullptr;
};

}  // namespace flexi::formats::parquet
