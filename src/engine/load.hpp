// SPDX-License-Identifier: Apache-2.0
#pragma once

// Drives a sink's transaction: stage, compare, decide and publish.

#include <functional>
#include <span>
#include <vector>

#include "engine/table_run.hpp"

namespace flexi::engine {

struct LoadTask {
  tables::TableSink& sink;
  tables::TableSink::Group group;
  std::function<core::Result<void>()> may_continue;
  core::Diagnostics diagnostics{};
};

/// Makes the tables equal to their rows, as far as the runs and the guards allow.
/// @param runs one for each table of the group
core::Result<std::vector<tables::SyncChanges>> merge_tables(const LoadTask& task, std::span<TableRun> runs,
                                                            const SyncOptions& options);

/// Replaces all rows of the tables, without guards or a state.
/// @return Sent::maybe if they may have been replaced
core::Result<std::vector<tables::SyncChanges>> replace_tables(const LoadTask& task,
                                                              std::span<rows::RowSpool* const> rows);

}  // namespace flexi::engine
