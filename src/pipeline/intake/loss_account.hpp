// SPDX-License-Identifier: Apache-2.0
#pragma once

// The records that a source's server removed before they were read, as the journal stores them.
//
// Invariant: a loss is committed no later than the checkpoint that passes it. A crash in between counts it twice.
//
// Format: each reader of a source has one core::SeenRow, whose `source` is the negated id of the root's row.
//   The serial's higher bits are the reader's part or slot. The first id is the count and
//   the time in microseconds. The others are the reason, in little-endian bytes that are padded with zeros.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal.hpp"

namespace flexi::pipeline {

struct Losses {
  std::uint64_t count = 0;  ///< an unknown number counts as one
  core::Timestamp last_at{};
  std::string last_reason{};

  static Losses decode(const core::SeenRow& row);
  std::vector<core::PositionId> encode() const;
};

/// The rows of all readers of a source.
core::Result<std::vector<core::SeenRow>> load_loss_rows(core::Journal& journal, core::RowId source);
inline std::int64_t reader_of_loss_row(const core::SeenRow& row) { return row.serial >> core::SeenRow::kSlotShift; }

/// The losses of one reader.
/// Lifetime/threads: the source's thread
class LossAccount {
 public:
  /// @param reader its part or slot
  LossAccount(core::RowId source, std::int64_t reader) : source_(source), reader_(reader) {}

  core::Result<void> load(core::Journal& journal);
  void add(std::uint64_t count, std::string_view reason, core::Timestamp now);
  /// Adds what has changed since the last call, for Transaction::seen.
  void take_changes(std::vector<core::SeenRow>& rows);

  core::RowId source() const { return source_; }
  std::int64_t reader() const { return reader_; }
  const Losses& losses() const { return losses_; }

 private:
  const core::RowId source_;
  const std::int64_t reader_;
  Losses losses_;
  std::int64_t serial_ = reader_ << core::SeenRow::kSlotShift;  ///< of its row; the first is never used
  bool has_changed_ = false;
};

}  // namespace flexi::pipeline
