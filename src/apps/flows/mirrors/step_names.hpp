// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the texts of steps show about the columns that they hide.

#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace flexi::apps {

/// Where a message has its row: `$`, or `$.after`.
enum class RowPlace { root, after };

struct StepNames {
  /// The columns that steps remove, whole or in part, or replace by their hash or fake value, and that no earlier step
  /// can have added. If the source lacks one, its values may be under another name.
  std::vector<std::string> required{};
  /// As tables::ColumnDecisions::edits.
  std::set<std::pair<std::string, std::string>> edits{};

  static StepNames of(std::span<const std::string> steps, RowPlace place);
};

}  // namespace flexi::apps
