// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/journald/libsystemd.hpp"
#include "connectors/journald/positions.hpp"
#include "core/result.hpp"

namespace flexi::connectors::journald {

/// An open journal, through libsystemd. Each move returns the cursor of the entry that it reaches, or an empty one.
/// Lifetime/threads: one thread
class JournalFiles {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;

  /// @param directory empty: the system's journal
  core::Result<void> open(const std::string& directory);
  /// The boot that journald is writing, or wrote last. Empty: that is unknown, or there are several machines.
  std::string newest_boot() const;

  /// If the entries have no boot ids, because another program wrote them, there is one boot with an empty id.
  core::Result<std::set<std::string>> boots();
  /// Limits the moves to one boot.
  /// @param boot empty: to none
  core::Result<void> select(const std::string& boot);
  core::Result<Cursor> next();
  core::Result<Cursor> last();
  /// @param cursor empty: the first entry
  core::Result<Cursor> at_or_after(const Cursor& cursor);
  core::Result<Cursor> at_or_before(const Cursor& cursor);
  /// @return whether files were added or removed
  core::Result<bool> wait(std::chrono::microseconds timeout);

  // Of the current entry.
  /// Empty if it is missing.
  std::string field(const std::string& name) const;
  /// @return false: some are damaged
  bool read_fields(Fields& fields) const;

 private:
  struct Close {
    void operator()(sd_journal* journal) const { sd_journal_close(journal); }
  };

  static std::vector<JournalFiles> open_each(const std::string& directory, const std::string& name);
  /// @return whether it has found all
  bool list_boots(std::set<std::string>& boots);
  /// @param moved the result of a step
  core::Result<Cursor> cursor_after(int moved) const;

  std::unique_ptr<sd_journal, Close> journal_;
  std::string directory_;
};

/// The patterns of the journal's files with this name.
std::vector<std::string> journal_patterns(const std::string& directory, const std::string& name);

}  // namespace flexi::connectors::journald
