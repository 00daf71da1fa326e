// SPDX-License-Identifier: Apache-2.0
#pragma once

// A change source with `follow=no`, which reads one snapshot of all its tables and ends.
//
// Invariant: rows of two snapshots are never combined. A snapshot is not suspended, and one that was interrupted is
//   replaced as a whole.
// Format of the checkpoint: "snapshot ATTEMPTS IS_COMPLETE", with decimal numbers.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/source.hpp"
#include "runtime/config/options.hpp"

namespace flexi::tables {

/// Error::code of a source that cannot follow changes for a reason that does not prevent a single snapshot.
inline constexpr std::string_view kCannotFollow = "cannot-follow";

void describe_follow_option(runtime::OptionVisitor& v, bool& follow);

struct SingleSnapshotPosition {
  std::uint64_t attempts = 0;  ///< that have got as far as Intake::report_connected()
  bool is_complete = false;

  /// None: it is another kind of checkpoint.
  static std::optional<SingleSnapshotPosition> parse(std::string_view checkpoint);
  std::string str() const;
};

struct SnapshotAttempt {
  /// It has no checkpoint, ignores those that are pushed, and numbers the records itself.
  core::Intake& intake;
  core::Intake& outer;             ///< which it wraps, for announce_omissions()
  std::uint64_t start_micros = 0;  ///< Unix time, which tells this snapshot from others
  bool replaces_rows = false;      ///< destinations may have earlier rows, so each table begins with a truncate
};

/// Does nothing if the snapshot is complete.
/// @param read adds all tables and the `settled` event, and disconnects
core::Result<void> read_single_snapshot(core::Intake& intake,
                                        const std::function<core::Result<void>(const SnapshotAttempt&)>& read);

}  // namespace flexi::tables
