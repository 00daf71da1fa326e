// SPDX-License-Identifier: Apache-2.0
#pragma once

// The steps of a masked mirror. A steps::Chain knows only exact names, so a table gets a chain of its own if its masks
// come from patterns or ancestors, or if some of its columns are left out.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/steps.hpp"
#include "rows/schema.hpp"
#include "steps/environment.hpp"

namespace flexi::apps {

/// What the rows of a table do not show.
/// Lifetime/threads: any thread
class TableAdmission {
 public:
  struct Verdict {
    std::vector<rows::NativeObject> ancestors{};  ///< as in an outline
    bool is_left_out = false;
    std::vector<std::string> left_out_columns{};  ///< which become NULL
  };

  virtual ~TableAdmission() = default;
  /// May block.
  /// @param table an outline with the columns that its rows have had
  virtual core::Result<Verdict> judge(const rows::Schema& table) = 0;
  /// Changes when earlier verdicts may no longer hold.
  virtual std::uint64_t generation() const { return 0; }
  /// Whether a row is rejected if its JSON has a member with a masked column's name.
  virtual bool checks_members() const { return false; }
};

/// @return invalid_argument as steps::Chain::compile()
core::Result<std::unique_ptr<core::Steps>> make_masked_steps(std::vector<std::string> texts,
                                                             steps::Environment environment,
                                                             std::shared_ptr<TableAdmission> admission);

}  // namespace flexi::apps
