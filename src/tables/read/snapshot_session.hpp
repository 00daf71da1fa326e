// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a database supplies so that all tables of a run show one moment. Tables are known by their positions.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tables/read/commit_horizon.hpp"
#include "tables/table_source.hpp"

namespace flexi::tables {

/// One connection. Between calls, it keeps no table locked.
/// Lifetime/threads: one thread at a time
class SnapshotSession {
 public:
  /// Opens another session in the same snapshot. Any thread may call it.
  using Join = std::function<core::Result<std::unique_ptr<SnapshotSession>>()>;

  virtual ~SnapshotSession() = default;
  /// The result works as long as this session does. Null: its snapshot cannot be shared.
  virtual Join share() const { return nullptr; }
  /// False: it has lost its snapshot. Does not block.
  virtual bool is_usable() { return true; }
  /// Keeps the server from taking an idle session for that of a frozen process.
  virtual void keep_alive() {}

  // As in TableScan.
  virtual core::Result<Schema> describe(std::size_t table) = 0;
  virtual core::Result<std::string> definition(std::size_t /*table*/) { return std::string(); }
  virtual core::Result<std::vector<std::string>> split(std::size_t /*table*/, const std::optional<CursorBound>&) {
    return std::vector<std::string>();
  }
  /// @return kSnapshotOutdated if a migration may have hidden rows from the snapshot, or has changed the columns
  virtual core::Result<void> scan(std::size_t table, core::Intake& intake) = 0;
};

struct SnapshotRequest {
  std::size_t sessions = 1;    ///< at most
  bool needs_horizon = false;  ///< a table has a cursor
};

struct BegunSnapshot {
  std::unique_ptr<SnapshotSession> session{};
  std::optional<CommitHorizon> horizon{};  ///< from before the snapshot. None: our own clock applies
  bool may_hide_writers = false;           ///< ScanHorizon::is_doubtful
};

using BeginSnapshot = std::function<core::Result<BegunSnapshot>(const SnapshotRequest&)>;

}  // namespace flexi::tables
