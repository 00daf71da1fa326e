// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which records a database has, and who may write it.
//
// Invariant: the writer's row of `flexiconnect_cursors` is updated in the transaction of its records, and never passes
//   a rejected record whose outcome is not committed.
//
// Format: that row has the name Delivery::writer and a WriterCursor. The row "WRITER/fence" has a cluster's token as
//   its offset.
//
// Recovery: after a crash or an unknown outcome, the records that the row covers are not written again. Without a
// cursor row they are, and their ids or keys prevent duplicates.

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tables/mirror_checkpoint.hpp"
#include "tables/write/restore_guard.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Lifetime/threads: the destination's; the store outlives it
class WriterPosition {
 public:
  using Records = std::span<core::Outgoing>;

  WriterPosition(TableStore& store, bool is_mirror) : store_(store), is_mirror_(is_mirror) {}

  void set_fence(std::string_view writer, std::uint64_t token);
  void resume(MirrorCheckpoint applied) { applied_ = std::move(applied); }
  const MirrorCheckpoint& applied() const { return applied_; }
  const Writer& writer() const { return writer_; }

  /// For each delivery.
  core::Result<void> open(std::string name, Deduplication deduplication);
  /// For each transaction. Fails if another process has taken over, or if a mirror has lost commits.
  core::Result<void> load();
  /// Marks the first records if they are stored already.
  /// @return those that may be written next
  core::Result<Records> skip_stored(Records records);
  /// Within the transaction of these records.
  core::Result<void> advance(std::span<const core::Outgoing> records);
  void note_commit();

 private:
  core::Result<void> lock();
  core::Result<WriterCursors> load_cursors();
  core::Result<void> check_applied();
  const std::string& lock_name() const { return shared_owner_.empty() ? writer_.name : shared_owner_; }
  std::string fence_name() const { return lock_name() + "/fence"; }

  TableStore& store_;
  const bool is_mirror_;
  RestoreGuard restore_guard_{[this](auto& writer) {
    return RestoreGuard::sql_override(store_.cursor_table(), writer);
  }};
  std::optional<std::int64_t> fence_;
  std::string shared_owner_;  ///< see tables/shared_owner.hpp; empty: there is none
  Writer writer_;
  MirrorCheckpoint applied_;
  WriterCursor cursor_;
};

}  // namespace flexi::tables
