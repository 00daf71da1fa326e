// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/error_codes.hpp"
#include "tables/table_sink.hpp"

namespace flexi::tables {

/// @param is_primary_key of an existing table, which would refuse the rows with any other key too
/// @param places " in a.csv:2 and a.csv:9"
inline core::Error repeated_key_error(const Names& key, const std::string& values, bool is_primary_key,
                                      const std::string& places = {}) {
  const std::string remedy =
      is_primary_key ? ". If the source has another key now, change the primary key of the "
                       "destination's table, or drop that table"
                     : ", or choose another --key";
  const auto error = core::invalid_argument("the source repeats the key (" + comma_separated(key) + ") = (" + values +
                                            ")" + places + ": remove the duplicate" + remedy);
  return core::with_code(kRepeatedKey, error);
}

}  // namespace flexi::tables
