// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tables/database.hpp"

namespace flexi::tables {

/// For each table that inherits, or is a partition: its parents and theirs, the nearest first. All are display_name()s.
using Ancestors = std::map<std::string, std::vector<std::string>>;

/// Implemented by a Database whose tables can inherit.
class InheritanceCatalog {
 public:
  virtual ~InheritanceCatalog() = default;
  virtual core::Result<Ancestors> ancestors() = 0;
};

inline core::Result<Ancestors> read_ancestors(Database& database) {
  auto* catalog = dynamic_cast<InheritanceCatalog*>(&database);
  return catalog ? catalog->ancestors() : Ancestors();
}

}  // namespace flexi::tables
