// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tables/structure/structure.hpp"

namespace flexi::tables {

/// Names and expressions differ between engines, so rules are matched by their kinds and columns.
struct RuleShape {
  Rule rule;
  std::set<std::string> columns{};  ///< in lower case

  static RuleShape of(const Rule& rule, const Schema& table);
  bool is_validated() const { return !rule.written.ends_with(" NOT VALID"); }
};

/// With the key and the generated columns.
std::vector<RuleShape> shapes_of(const Schema& table);
/// Those whose whole values an index compares, in lower case.
std::set<std::string> whole_columns(const RuleShape& shape);
/// Whether a mirror's rule can stand for one of its source.
bool satisfies(const RuleShape& own, const RuleShape& wanted);

}  // namespace flexi::tables
