// SPDX-License-Identifier: Apache-2.0
#pragma once

// What tables hold before a run. On a server, the round trips hardly depend on the number of tables.

#include <span>
#include <vector>

#include "tables/sync/merge_session.hpp"

namespace flexi::tables {

struct SurveyedTable {
  SyncSurvey survey{};
  StateRow state_row{};
};

/// It counts the rows of a table only if they are few.
/// @param written all tables of the run
/// @return one for each table. A failure of them all is returned by itself
core::Result<std::vector<core::Result<SurveyedTable>>>
survey_tables(MergeSession& session, std::span<ReplaceableTable* const> tables, const Names& written,
              const Partition& partition, const core::Diagnostics& diagnostics);

}  // namespace flexi::tables
