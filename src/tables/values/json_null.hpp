// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tables/values/converter.hpp"

namespace flexi::tables {

/// Whether the column gets a source's JSON value null as the text `null`. Any other column gets SQL's NULL.
inline bool takes_json_null(const ColumnRules& column) {
  return column.typing != Typing::server || column.type == Type::json || column.type == Type::text;
}

}  // namespace flexi::tables
