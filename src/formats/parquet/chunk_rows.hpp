// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "formats/parquet/vector_reader.hpp"
#include "rows/schema.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::formats::parquet {

/// Turns the rows of DuckDB's chunks into JSON objects.
/// Lifetime/threads: one thread; the types outlive it
class ChunkRows {
 public:
  enum class Nulls { written, omitted };

  /// @param constants the members before each column and after the last, each beginning with a comma; or none
  ChunkRows(std::span<const DataType> types, Nulls nulls, std::span<const std::string> constants = {});

  void attach(duck::Chunk* chunk);
  /// Stops soon after kMaxRecordBytes.
  /// @return valid until the next call
  std::string_view read(duck::Index row);

  // Of the last row.
  /// As rows::Schema::objects.
  const std::vector<rows::NativeObject>& json_nulls() const { return json_nulls_; }
  /// The last column whose JSON is invalid, and has become a string. Null: there is none.
  const DataType* invalid_column() const { return invalid_column_; }

 private:
  struct Member {
    VectorReader values;
    std::string label;  ///< from the comma to the colon, and then padding
    std::size_t label_bytes;
  };

  /// @return the end of the row so far, with room for the rest
  char* append_any(const Member& member, duck::Index row, char* to);

  const Nulls nulls_;
  std::vector<Member> members_;
  std::string ending_;
  std::size_t usual_row_bytes_ = 0;  ///< the most, without append_any()
  runtime::ByteBuffer json_;
  std::vector<rows::NativeObject> json_nulls_;
  const DataType* invalid_column_ = nullptr;
};

}  // namespace flexi::formats::parquet
