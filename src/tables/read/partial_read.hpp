// SPDX-License-Identifier: Apache-2.0
#pragma once

// Capabilities of an Intake, with which `sync` reads only the changed rows of a database (changed_rows.hpp).

#include <string>
#include <vector>

#include "core/source.hpp"

namespace flexi::tables {

inline constexpr const char* kAllRows = "1 = 1";  ///< in SQLite, `true` can be a column

struct PartialRead {
  std::string condition = kAllRows;            ///< the SQL that selects the rows of a single read
  bool prefers_order = false;                  ///< by the key, where that is cheap
  std::vector<std::string> omitted_columns{};  ///< the Intake drops them, so a source need not select them
  bool may_resume = true;                      ///< otherwise it needs no checksum of the rows so far
};

inline PartialRead partial_read_of(core::Intake& intake) {
  const auto* partial = dynamic_cast<PartialRead*>(&intake);
  return partial ? *partial : PartialRead();
}

inline std::string row_condition_of(core::Intake& intake) { return partial_read_of(intake).condition; }

}  // namespace flexi::tables
