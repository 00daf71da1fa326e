// SPDX-License-Identifier: Apache-2.0
#pragma once

// CellOptions as core::Origin::cell_format.

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "core/record.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::runtime {

constexpr std::array kCellFormatFields{std::pair{"decimal", &CellOptions::decimal},
                                       std::pair{"dates", &CellOptions::dates}, std::pair{"null", &CellOptions::null}};

inline std::string cell_format_of(const CellOptions& options) {
  std::string format;
  for (const auto& [name, field] : kCellFormatFields)
    if (!(options.*field).empty()) core::append_header(format, {.name = name, .value = options.*field});
  return format;
}

/// Takes from the format what the options leave unset.
inline CellOptions with_cell_format(CellOptions options, std::string_view format) {
  for (const auto& [name, field] : kCellFormatFields)
    if ((options.*field).empty()) options.*field = core::Headers{format}.find(name).value_or("");
  return options;
}

}  // namespace flexi::runtime
