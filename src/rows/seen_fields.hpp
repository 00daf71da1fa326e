// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/bytes.hpp"
#include "rows/field_map.hpp"
#include "rows/row_parser.hpp"

namespace flexi::rows {

/// Finds the fields that any of a table's rows has.
/// Lifetime/threads: one thread
class SeenFields {
 public:
  /// Appends the names that no earlier row had.
  void add(const Row& row, std::vector<std::string>& names) {
    if (row.is_packed() && row.names == complete_names_) return;
    if (!parser_.parse(row) || parser_.names_version() == names_version_) return;
    names_version_ = parser_.names_version();
    seen_.begin_row();
    for (const auto& field : parser_.members()) {
      if (seen_.find(field.name)) continue;
      seen_.add(field.name, true);
      names.emplace_back(field.name);
    }
    if (row.is_packed() && parser_.members().size() == core::ByteReader(row.names).varint())
      complete_names_ = row.names;
  }

 private:
  RowParser parser_;
  FieldMap<bool> seen_;
  std::uint64_t names_version_ = 0;
  std::string complete_names_;  ///< Row::names of a row that had a value for each
};

}  // namespace flexi::rows
