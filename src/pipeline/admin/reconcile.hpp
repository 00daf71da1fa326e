// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which stored state belongs to which configured action, source and destination.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/journal.hpp"
#include "pipeline/spec.hpp"

namespace flexi::pipeline {

struct Reconciliation {
  struct Source {
    core::SourceRow row{};
    std::string waiting{};  ///< why it must not start, and what to do; it then has no row
    std::string paused{};   ///< PauseRow::reason
  };
  /// The vectors run parallel to those of the FlowSpec.
  struct Action {
    core::RowId flow = 0;
    std::vector<core::RowId> cursors{};
    std::vector<Source> sources{};
  };

  std::vector<Action> actions{};  ///< parallel to the specs
  core::Transaction changes{};
  std::vector<std::string> notes{};
  std::vector<core::RowId> addresses{};  ///< the numbers of those that the specs name; see AddressBook
  std::vector<core::RowId> parallelism_markers{};
  bool has_parts = false;  ///< the journal has some, or the specs ask for them
};

/// An operator's decisions: the label of a waiting source, and that of the source it continues, or "" to start afresh.
using SourceChoices = std::map<std::string, std::string>;

/// What the other processes of a cluster have, which is neither parked nor retired.
struct OtherProcesses {
  std::set<core::RowId> configured{};
  std::string own_host{};  ///< sources that belong to any other host are theirs too
  bool is_cluster = false;
};

core::Result<Reconciliation> reconcile(core::Journal& journal, const std::vector<FlowSpec>& specs,
                                       const SourceChoices& choices, const OtherProcesses& others);

}  // namespace flexi::pipeline
