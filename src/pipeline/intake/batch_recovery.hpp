// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/journal.hpp"
#include "core/source.hpp"

namespace flexi::pipeline {

struct BatchRecovery {
  /// @param settings SourceSpec::settings
  std::function<core::Result<std::unique_ptr<core::Source>>(const std::string& settings)> open;
  /// Tried after those with which a batch was read, which may have a path relative to another folder.
  std::string current_settings{};
  bool abandons_missing = false;  ///< an input that cannot be opened counts as changed
};

/// After a crash, reads the batches again that have only a locator (unwritten_batches.hpp), and writes them. If a batch
/// has changed, its records are replaced by defects, which become dead letters. Call it before Pipeline::open() on
/// every local journal that has had a source with SourceSpec::is_rereadable.
/// @return not_found if an input cannot be opened; nothing of its flow is then changed
core::Result<void> restore_unwritten_batches(core::Journal& journal, const BatchRecovery& recovery);

/// Journal::list_batches() without a limit.
core::Result<std::vector<core::BatchRow>> list_all_batches(core::Journal& journal, core::RowId flow,
                                                           core::Offset first);
/// CursorCounts::pending_bytes, which depends on the size of each restored entry.
/// @param rows include all unfinished ones
core::Result<std::int64_t> count_pending_bytes(core::Journal& journal, const core::CursorRow& cursor,
                                               std::span<const core::BatchRow> rows);

}  // namespace flexi::pipeline
