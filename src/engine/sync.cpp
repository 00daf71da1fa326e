// SPDX-License-Identifier: Apache-2.0
#include "engine/sync.hpp"

#include <algorithm>
#include <utility>

#include "engine/group_runs.hpp"
#include "engine/retries.hpp"
#include "engine/table_names.hpp"
#include "runtime/async/wait_observer.hpp"

namespace flexi::engine {

using core::Result;

namespace {

Result<std::vector<tables::TableSink::Group>> groups_of(const SyncJob& job, const ApiTables& api_tables) {
  if (!api_tables.has_children() || !job.sink->traits().joins_tables) return job.sink->groups();
  return std::vector<tables::TableSink::Group>{tables::whole_group(job.inputs.size())};
}

/// Names the tables that earlier runs have filled, and that the source no longer has.
void report_left_tables(const SyncJob& job, const SyncObserver& observer) {
  const auto states = job.sink->list_states();
  if (!states) return;  // the job's own tables are written
  for (const auto& state : states.value()) {
    const auto& origin = state.origin;
    if (origin.job != job.inputs.front().origin.job || !job.selects(origin.table)) continue;
    if (std::ranges::count(job.inputs, origin.table, &SyncInput::name) == 0)
      observer.diagnostics->accept({"table-left"_code, "the source no longer has " + origin.table +
                                                           ", whose rows stay in the destination"});
  }
}

}  // namespace

Result<std::vector<SyncedTable>> run_sync(const SyncJob& job, const SyncObserver& observer) {
  runtime::WaitObserver waits(observer.is_cancelled, observer.notice);
  const runtime::WaitObserver::Scope scope(&waits);
  Retries retries(observer);
  ApiTables api_tables(job);
  job.sink->limit_to(job.options.partition);
  if (const auto matched = retries.run([&] { return match_table_names(job, observer); }); !matched) {
    if (job.inputs.size() > 1) return matched.error();
    return std::vector<SyncedTable>{{.name = job.inputs.front().name, .error = matched.error()}};
  }
  FLEXI_TRY(const auto groups, retries.run([&] { return groups_of(job, api_tables); }));
  auto results = run_groups(job, observer, api_tables, groups);
  const bool has_failed = std::ranges::any_of(results, [](auto& table) { return table.error.has_value(); });
  if (job.selects && !has_failed) report_left_tables(job, observer);
  return results;
}

}  // namespace flexi::engine
