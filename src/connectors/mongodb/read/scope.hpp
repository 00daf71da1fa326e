// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/catalog.hpp"
#include "core/source.hpp"
#include "tables/selection.hpp"

namespace flexi::connectors::mongodb {

/// The collections that a source reads: the one in its address, or else those that `changes` and `exclude` select.
struct Scope {
  std::string collection;
  tables::Selection selection;

  bool contains(std::string_view name) const;
  /// Those that exist.
  /// @return invalid_argument if a view or a time series is selected by its name
  core::Result<Collections> list(Connection& connection, const Address& address) const;
  core::Result<core::SourcePlan> plan(Connection& connection) const;
  /// Those that are selected by name rather than by a pattern.
  std::vector<std::string> names() const;
};

}  // namespace flexi::connectors::mongodb
