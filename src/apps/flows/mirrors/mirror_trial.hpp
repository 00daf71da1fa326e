// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "core/result.hpp"
#include "expressions/row_changes.hpp"

namespace flexi::apps {

/// Runs an insert and a delete of each table through an action's steps, to find what a mirror cannot follow before
/// anything is copied. It changes nothing, and calls no service.
struct MirrorTrial {
  struct Destination {
    std::string when{}, shape{};
  };
  std::string action;
  std::vector<std::string> steps;
  std::vector<Destination> destinations{};
  expressions::MirrorPolicy policy;
  bool is_new = true;  ///< it also tries rows of the source

  /// Blocks.
  /// @return at most one problem for each table; none if the source is no database
  core::Result<std::vector<std::string>> run(const std::string& source_url) const;
};

}  // namespace flexi::apps
