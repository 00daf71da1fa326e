// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "drivers/changes/postgres/cell_rows.hpp"

namespace flexi::drivers::changes {

struct CellEdit {
  std::size_t column = 0;
  std::optional<std::string_view> text{};  ///< none: NULL. Otherwise the column has a type of text
};

/// Sets `out` to the row with new values in some cells. The other cells keep their bytes.
/// @param row one that CellLayout::split() accepts
/// @param edits by ascending column
void edit_cells(CellEncoding encoding, std::string_view row, std::span<const CellEdit> edits, std::string& out);

}  // namespace flexi::drivers::changes
