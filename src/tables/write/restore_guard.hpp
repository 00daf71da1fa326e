// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps a restored journal from moving a mirror backwards.
//
// A restore changes the second half of the journal's epoch, so the mirror's cursor rows from before it are found by the
// first. Such a row covers the part of the backup's backlog that was applied. If the row is beyond the backup's last
// offset, the restored journal uses those offsets again, for changes that its source reads a second time or for new
// ones. Their times tell them apart.

#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/destination.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::tables {

/// Lifetime/threads: the destination's
class RestoreGuard {
 public:
  using Records = std::span<core::Outgoing>;
  /// Reads the rows of `flexiconnect_cursors` whose names start with the prefix.
  using Load = std::function<core::Result<WriterCursors>(const std::string& prefix)>;
  /// The command that sets `accepted_until` of this row to 0, after which it no longer counts.
  using Override = std::function<std::string(const std::string& writer)>;

  explicit RestoreGuard(Override command = [](auto& writer) { return sql_override("flexiconnect_cursors", writer); })
      : override_(std::move(command)) {}
  static std::string sql_override(const std::string& table, const std::string& writer);

  /// Marks the first records as stored if they were applied before a restore.
  /// @return the following ones, up to the first outdated change; unavailable, with the remedy, if that is the next
  core::Result<Records> admit(std::string_view writer, Records records, const Load& load);

 private:
  bool was_applied(const core::Outgoing& outgoing) const;
  /// The writer that has applied later changes than this one, or null.
  const std::string* find_later_writer(const core::Outgoing& outgoing);
  bool is_older(const core::Outgoing& outgoing, const WriterCursor& cursor);

  const Override override_;
  std::string writer_;  ///< for which the cursors were read
  WriterCursors cursors_;
  std::set<std::string, std::less<>> copied_tables_;  ///< their snapshots were taken after the restore
};

}  // namespace flexi::tables
