// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "formats/parquet/column_type.hpp"
#include "formats/parquet/duckdb_api.hpp"
#include "formats/parquet/json_tokens.hpp"

namespace flexi::formats::parquet {

duck::Owned<duck::Type> duckdb_type_of(const ColumnType& type);

/// Fills one column of DuckDB's chunks. It throws if memory runs out.
/// Lifetime/threads: one thread; the type outlives it
class VectorWriter {
 public:
  explicit VectorWriter(const ColumnType& type);

  void attach(duck::Vector* vector);
  /// Rows increase, and those that are left out are null. @param value fits the type @return about how many bytes it
  /// takes beyond row_bytes()
  std::size_t set(duck::Index row, const Token& value);
  void end(duck::Index rows);
  std::size_t row_bytes() const { return row_bytes_; }

 private:
  void attach_children();
  void set_nulls_before(duck::Index row);
  std::size_t set_string(duck::Index row, const Token& value);
  std::size_t set_fields(duck::Index row, const Token& object);
  std::size_t set_entries(duck::Index row, const Token& container);
  bool has_entries() const { return type_.kind == Kind::list || type_.kind == Kind::map; }

  const ColumnType& type_;
  const std::size_t value_bytes_;
  std::size_t row_bytes_ = sizeof(duck::String);
  std::vector<VectorWriter> children_;
  duck::Vector* vector_ = nullptr;
  void* data_ = nullptr;
  std::uint64_t* validity_ = nullptr;
  duck::Index rows_ = 0, entries_ = 0, reserved_entries_ = 0;
  std::string buffer_;
};

}  // namespace flexi::formats::parquet
