// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies a MaskCoverage to an action's sources. What was copied before is read from its destinations, because a run
// may begin without any state of its own.

#include <string>
#include <vector>

#include "apps/flows/mirrors/mask_coverage.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Lifetime/threads: one thread at a time; calls block
class MaskSurvey {
 public:
  MaskSurvey(MaskCoverage coverage, const services::broker::CustomActionOptions& action, core::Diagnostics diagnostics);

  const MaskCoverage& coverage() const { return coverage_; }
  const MaskRules& rules() const { return rules_; }
  /// The selected tables, unchecked. Sources that are not databases have none.
  core::Result<TablesByName> read_sources(const std::string& only = {}) const;
  /// Those of these tables that the destinations have.
  core::Result<TablesByName> read_destinations(const TablesByName& current) const;
  /// The table or its columns, as far as they are not among `known`, could hold text, and the user has not decided on
  /// them. Only a mirror with masks has any.
  std::vector<tables::Addition> find_unaccepted(const rows::Schema& table, const TablesByName& known) const;

  /// Before a flow's first row. If nothing was copied before, all tables pass.
  /// @param remembered tables that were copied, whether or not a destination still has them
  /// @return the selected tables; conflict if values have left the reach of their masks, or are unaccepted
  core::Result<TablesByName> check_all(const TablesByName& remembered);
  /// For a later definition. It needs no server, unless that is of a new collection.
  /// @param table an outline_of(), without its ancestors
  /// @return conflict if it is a new table with the columns of a masked one
  core::Result<void> check_later(rows::Schema table, bool inherits, const TablesByName& remembered);

 private:
  core::Result<void> read_both_sides();

  const MaskCoverage coverage_;
  const MaskRules rules_;
  const core::Diagnostics diagnostics_;
  std::vector<std::string> sources_, destinations_;
  std::vector<std::string> included_;  ///< the names and patterns that select the tables
  TablesByName current_, copied_;
  bool has_read_ = false;
  bool knows_all_ = false;  ///< `copied_` has every table, so one that it lacks is new
};

}  // namespace flexi::apps
