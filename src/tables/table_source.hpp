// SPDX-License-Identifier: Apache-2.0
#pragma once

// The source of whole tables: a database, files or an API. It reads rows, and keeps no position of its own.

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/flow_fwd.hpp"
#include "tables/read/commit_horizon.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

/// Error::code of a scan whose snapshot has ended, or is older than a migration of its table. It can be opened again
/// at once.
inline constexpr std::string_view kSnapshotOutdated = "snapshot-outdated";

/// The highest time of which a scan has all rows.
struct ScanHorizon {
  std::optional<CommitHorizon> of_server{};
  /// In its place.
  CursorTime own_time = std::chrono::time_point_cast<CursorTime::duration>(std::chrono::system_clock::now());
  bool is_doubtful = false;  ///< the server does not show the transactions that may still commit earlier times
};

/// The rows from a cursor's position on. Both texts are SQL.
struct CursorBound {
  std::string value, lowest;
  bool may_be_zero_date = false;  ///< which stands for no value

  /// It includes the rows without a value.
  std::string condition() const {
    const auto or_zero = may_be_zero_date ? " OR " + value + " = 0" : "";
    return "(" + value + " >= " + lowest + " OR " + value + " IS NULL" + or_zero + ")";
  }
};

/// One attempt to read a table. Its findings go to the diagnostics of the Intake.
/// Lifetime/threads: one thread at a time, except for the parts of split(); its TableSource outlives it
class TableScan {
 public:
  virtual ~TableScan() = default;

  /// Without an engine, it has only names. Without columns, they are unknown.
  virtual core::Result<Schema> describe() { return Schema(); }
  /// After describe(): a text that changes with a migration which may change rows without writing them, such as a new
  /// query of a view. Empty: unknown.
  virtual std::string definition() const { return {}; }
  /// Whether no two rows can have the same Schema::key.
  virtual bool enforces_key() const { return false; }
  /// Whether run() can be repeated, and then shows the same moment.
  virtual bool has_snapshot() const { return false; }
  /// Before run().
  virtual ScanHorizon horizon() const { return {}; }
  /// SQL conditions that divide a large table, in the order of its rows. run() can then be called for several at once.
  /// Empty: it is read in one piece.
  /// @param cursor only its rows are needed; none: all are
  virtual core::Result<std::vector<std::string>> split(const std::optional<CursorBound>& /*cursor*/) {
    return std::vector<std::string>();
  }
  /// Passes on the rows after Intake::checkpoint(), as far as they meet Intake::scan_request().
  virtual core::Result<void> run(core::Intake& intake) = 0;
};

/// The tables of a run, which are known by their positions.
class TableSource {
 public:
  using Scans = std::vector<std::shared_ptr<TableScan>>;

  virtual ~TableSource() = default;
  /// Whether several threads may use it at once, also while the sink is being written.
  virtual bool is_concurrent() const { return false; }
  /// If it has snapshots, these scans share one. As far as possible, so do those of earlier calls.
  virtual core::Result<Scans> open(std::span<const std::size_t> tables, const core::Diagnostics& diagnostics) = 0;
  /// The next scan of this table shows no earlier moment than the present one.
  virtual void renew(std::size_t /*table*/) {}
  /// No further scan is expected, so a snapshot ends with the last one that uses it.
  virtual void end() {}
};

}  // namespace flexi::tables
