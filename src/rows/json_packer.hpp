// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rows/row.hpp"
#include "runtime/text/byte_buffer.hpp"
#include "runtime/text/json_reader.hpp"

namespace flexi::rows {

/// Packs the JSON objects that have the fields of the first one, and that RowRenderer gives back byte for byte. A spool
/// then compresses no names, and its readers parse nothing. It stops trying if most rows are of another kind.
/// Lifetime/threads: one thread
class JsonPacker {
 public:
  /// @return the row, packed or as it was; valid until the next call
  Row pack(Row row);

 private:
  void adopt_names(std::string_view json);
  bool pack_values(std::string_view json);

  runtime::JsonReader reader_;
  std::string names_;
  std::vector<std::string> labels_;  ///< the text before each value
  runtime::ByteBuffer value_;
  std::uint64_t packed_rows_ = 0, other_rows_ = 0;
};

}  // namespace flexi::rows
