// SPDX-License-Identifier: Apache-2.0
#pragma once
// Which tables of a run the destination's triggers can make differ from their source.
//
// No catalog says what a trigger writes, so this reads its text, and those of the routines and of the other tables'
// triggers that it names. A table that such a text only reads may count as written, which costs time but refuses
// nothing.

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "tables/sync_state.hpp"

namespace flexi::tables {

/// The option `triggers` of a destination.
enum class TriggerMode {
  checked,  ///< they fire, and the run fails if they change what its source supplies
  none,
  replica,  ///< only those fire that PostgreSQL enables for replicas, and they are checked
  all,      ///< they fire, and may change anything but keys
};

/// A routine, or a trigger under the name of its table.
struct StoredProgram {
  std::string name, text;
};

/// One table of a run.
struct TableTriggers {
  TriggerMode mode = TriggerMode::all;
  bool has_own = false;
  bool is_target = false;  ///< a trigger may write any of its rows, and not only the one that fires it
};

/// @param trigger the text of a table's triggers
/// @param tables of the run, which may have quotes and a schema
/// @return the positions of those that it may write
std::vector<std::size_t> find_trigger_targets(const std::string& trigger, std::span<const StoredProgram> programs,
                                              const Names& tables);

}  // namespace flexi::tables
