// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides what a run does to a table, from what its sink has found. The rules are the same for every sink.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "engine/table_run.hpp"

namespace flexi::engine {

/// Before the rows are staged.
/// @return conflict if the run would harm what somebody else has written
core::Result<void> approve_survey(const TableRun& run, tables::TableSink::Traits sink, const SyncOptions& options);

/// @return invalid_argument if the columns have changed, and the options allow none to
core::Result<void> check_drift(const tables::SyncChanges& changes, const SyncOptions& options);

/// None: the rows that a cursor has brought are enough.
std::optional<std::string> reason_for_full_read(const TableRun& run, const tables::Comparison& comparison);

struct ComparedTable {
  const TableRun& run;
  const tables::Comparison& comparison;
  tables::TableSink::Traits sink;
  const SyncOptions& options;
  /// tables::SinkTransaction::count_respelled_keys()
  std::function<core::Result<std::int64_t>(const tables::KeySuspects&)> count_respelled_keys;
};

/// @return an error if the run must not publish its rows
core::Result<tables::Decision> decide(const ComparedTable& table);

}  // namespace flexi::engine
