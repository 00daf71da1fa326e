// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mirror's masks and row filters, which become its first steps (steps/table_step.hpp).

#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "steps/table_step.hpp"

namespace flexi::apps {

class TableRules {
 public:
  /// @param masks "TABLE.COLUMN=EXPRESSION"
  /// @param filters "TABLE:CONDITION"
  static core::Result<TableRules> parse(std::span<const std::string> masks, std::span<const std::string> filters);
  /// Those among an action's steps.
  static TableRules of_steps(std::span<const std::string> texts);

  bool empty() const { return steps_.empty(); }
  /// Their order does not depend on that of the rules.
  std::vector<std::string> steps() const;
  steps::TableUses uses() const;
  std::vector<std::string> tables_that_differ(const TableRules& other) const;

 private:
  std::map<std::string, std::vector<std::string>> steps_;  ///< by table
};

}  // namespace flexi::apps
