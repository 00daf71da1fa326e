// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace flexi::core {

inline constexpr const char* kAllRows = "1 = 1";  ///< in SQLite, `true` can be a column

/// What an Intake wants of a single read of a table.
struct ScanRequest {
  std::string condition = kAllRows;            ///< the SQL that selects the rows
  bool prefers_order = false;                  ///< by the key, where that is cheap
  std::vector<std::string> omitted_columns{};  ///< the Intake drops them, so a source need not select them
  bool may_resume = true;                      ///< otherwise it needs no checksum of the rows so far
};

}  // namespace flexi::core
