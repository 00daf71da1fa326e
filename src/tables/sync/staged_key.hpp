// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "tables/sync_state.hpp"
#include "tables/table_sink.hpp"

namespace flexi::tables {

/// The key of a table and its staging table, in SQL that every database reads.
struct StagedKey {
  struct Column {
    std::string name;
    std::string old_value, new_value;  ///< of the rows `t` and `s`
    bool is_text = false;
  };

  std::string table{}, staged{};
  std::vector<Column> columns{};

  /// Comparison::text_key
  Names text_columns() const;
  /// After FROM, the keys of SinkTransaction::count_respelled_keys().
  std::string respelled_keys(const KeySuspects& suspects) const;
};

}  // namespace flexi::tables
