// SPDX-License-Identifier: Apache-2.0
// With `parallelism`, an action runs as several flows, its parts. Part i of n reads the partitions p with p % n = i.
//
// Invariants
//   1. Part 0, the root, is the action's own flow. Only its rows are matched with the settings. The transaction that
//      renames, parks, pauses or revokes one of them does the same in all parts.
//   2. All parts have the root's names, so a record's id does not depend on its part.
//   3. A partition's offset is in the checkpoint of one part, and is committed with that part's batches.
//   4. One transaction changes the number of parts. It requires that those which lose partitions have no backlog, moves
//      the offsets, and revokes the readers' leases.
//   5. Parts are never deleted. One without partitions keeps its history, and delivers what is replayed.
//
// Format: a row of part i has the id of the root's row plus i << kPartShift. The root's core::PartCheckpoint has the
//   number of parts. The source rows of other parts are marked as retired, and only their checkpoints are used.
//   In NodeRow::configured, a process lists a parallelism_marker() for each such setting. It also lists
//   kUnderstandsParts, without which a member of 0.6.0 divides no source.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/shared_journal.hpp"

namespace flexi::pipeline {

/// The id of a flow must fit into the 31 bits of a lock in PostgreSQL, and an action has at most 1,024 parts.
inline constexpr int kPartShift = 20;
inline constexpr core::RowId kUnderstandsParts = core::RowId{1} << 40;

constexpr core::RowId root_of(core::RowId id) { return id & ((core::RowId{1} << kPartShift) - 1); }
constexpr std::size_t part_of(core::RowId id) { return static_cast<std::size_t>(id >> kPartShift); }
constexpr core::RowId in_part(core::RowId root, std::size_t part) {
  return root + (static_cast<core::RowId>(part) << kPartShift);
}
constexpr core::RowId parallelism_marker(core::RowId source, std::size_t parallelism) {
  return kUnderstandsParts + in_part(source, parallelism);
}

/// The parts that a journal has. All ids are those of roots.
struct Layout {
  struct DividedFlow {
    std::size_t stored_parts = 1, active_parts = 1;
    std::vector<core::RowId> cursors{}, sources{};  ///< of the sources, only those that are divided
    friend bool operator==(const DividedFlow&, const DividedFlow&) = default;
  };
  std::map<core::RowId, DividedFlow> flows{};
  std::map<core::RowId, std::size_t> sources{};

  static Layout of(const core::Journal::Snapshot& stored);
  /// 0: it is not divided.
  std::size_t source_parts(core::RowId source) const { return sources.contains(source) ? sources.at(source) : 0; }
  std::size_t stored_parts(core::RowId flow) const { return flows.contains(flow) ? flows.at(flow).stored_parts : 1; }
  std::size_t active_parts(core::RowId flow) const { return flows.contains(flow) ? flows.at(flow).active_parts : 1; }
  friend bool operator==(const Layout&, const Layout&) = default;
};

/// Leaves only the rows of roots.
void remove_parts(core::Journal::Snapshot& stored);
/// Repeats what the transaction does to the endpoints and names of roots in their other parts.
void extend_to_parts(core::Transaction& transaction, const core::Journal::Snapshot& stored);
/// The row from which the reader of any part starts.
core::SourceRow source_of_part(const core::Journal::Snapshot& stored, core::RowId id);
/// The checkpoint of a source that returns to an address where it had `saved`. Its number of parts stays.
std::string checkpoint_on_return(const std::string& current, const std::string& saved);

/// Whether this cursor's backlog must be delivered before its action can have `count` parts.
bool delays_division(const core::CursorRow& cursor, std::size_t count);
/// The transaction of invariant 4.
/// @return none if there is such a backlog
std::optional<core::Transaction> divide_source(const core::Journal::Snapshot& stored, core::RowId source,
                                               std::size_t count);
/// Whether all members understand parts, and those that have the source have this SourceSpec::parallelism.
bool members_agree(const core::Members& members, core::RowId source, std::size_t parallelism);

}  // namespace flexi::pipeline
