// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/destination.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "tables/write/table_store.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::tables {

/// Notices when a new snapshot, or another source, writes to a table that has rows and is not cleared first.
///
/// Format: its marks are cursor rows. For a table without a key, a SnapshotMark records that it was empty when a
/// snapshot began. For a table with a key, a SourceMark names the last source and snapshot.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class SnapshotGuard {
 public:
  /// What has been checked since a table was opened.
  struct Checked {
    std::string snapshot{};
    std::set<drivers::changes::SourceMark> sources{};
  };

  struct Table {
    const std::string& name;
    TargetTable& target;
    Checked& checked;
  };

  SnapshotGuard(TableStore& store, std::string_view writer, drivers::changes::DivergenceDetector& divergence)
      : store_(store), writer_(writer), divergence_(divergence) {}

  void begin_transaction() { marks_.reset(); }

  /// Refuses a snapshot that would duplicate rows.
  /// @param lsn empty unless the change is a row of a snapshot
  core::Result<void> check_keyless(const Table& table, std::string_view lsn, const core::Outgoing& outgoing);
  core::Result<void> check_keyed(const Table& table, drivers::changes::SourceMark mark);

 private:
  core::Result<bool> has_rows(const Table& table);

  TableStore& store_;
  const std::string_view writer_;
  drivers::changes::DivergenceDetector& divergence_;
  std::optional<WriterCursors> marks_;
};

}  // namespace flexi::tables
