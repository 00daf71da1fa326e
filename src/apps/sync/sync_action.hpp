// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "apps/config/settings.hpp"
#include "apps/flows/adapters/job_destination.hpp"
#include "engine/sync.hpp"

namespace flexi::apps {

struct PlannedTable {
  std::string name{};
  std::int64_t estimated_rows = 0;  ///< that will be read; 0: unknown
};

struct SyncRequest {
  services::broker::CustomActionOptions action{};
  bool dry_run = false;
  bool estimates_rows = false;  ///< which costs a query for each table
  std::function<void(const std::vector<PlannedTable>&)> on_plan = [](auto&) {};
};

/// @param settings have the services that its steps may call
core::Result<std::vector<engine::SyncedTable>> sync(Settings settings, const SyncRequest& request,
                                                    const engine::SyncObserver& observer);

/// A RunJob for actions with `sync`.
JobOutcome run_scheduled_sync(Settings settings, const Job& job, const std::stop_token& stop);

/// A TrySync. It sends no request to an API.
core::Result<void> try_sync(const services::broker::CustomActionOptions& action);

/// The counts of all tables, and the first error.
engine::SyncedTable sum_of_tables(const std::vector<engine::SyncedTable>& tables);

}  // namespace flexi::apps
