// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/catalog.hpp"
#include "tables/values/converter.hpp"

namespace flexi::connectors::mysql {

/// The SQL literals of one row.
struct LiteralRow {
  std::vector<const Column*> columns{};
  std::string values{};             ///< each is followed by a comma
  std::vector<std::size_t> ends{};  ///< where those commas are
  std::size_t invalid_enums = 0;  ///< the empty values (index 0) that a non-strict source has stored for invalid labels

  void clear();
  /// Ends the value that was appended to `values`.
  void add(const Column& column, std::string_view sql = {});
  /// Empty: the row lacks it.
  std::string_view value_of(const Column* column) const;
};

struct LiteralOptions {
  bool may_round = false, has_binary_json = false;
};

/// @return errors as in exact_values.hpp, unless the column stores the value exactly
core::Result<void> append_value(std::string& sql, const tables::Value& value, const Column& column,
                                LiteralOptions options);
/// Whether it is an ENUM for which '' is invalid.
bool lacks_empty_label(std::string_view type);

}  // namespace flexi::connectors::mysql
