// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/snapshot_sources.hpp"

#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "apps/flows/endpoints.hpp"
#include "connectors/mysql/read/snapshot_session.hpp"
#include "connectors/postgres/rows/snapshot_session.hpp"
#include "connectors/sqlite/snapshot_session.hpp"
#include "tables/read/snapshot_source.hpp"

namespace flexi::apps {

using core::Result;

namespace {

using PlanSnapshots = std::function<Result<tables::BeginSnapshot>(std::span<const drivers::Endpoint>)>;

/// Null: it has none.
PlanSnapshots snapshots_of(const drivers::Endpoint& from, tables::Database* listed) {
  const auto kind = connector_of(from)->schemes.front();
  if (kind == "postgres") return std::bind_front(connectors::postgres::plan_snapshots, listed);
  if (kind == "mysql") return connectors::mysql::plan_snapshots;
  if (kind == "sqlite") return connectors::sqlite::plan_snapshots;
  return nullptr;
}

}  // namespace

Result<std::unique_ptr<tables::TableSource>> open_snapshot_source(const SourceParts& source, std::size_t jobs) {
  const auto& parts = source.parts;
  FLEXI_TRY(const auto first, drivers::Endpoint::parse(parts.front().url));
  const auto plan = snapshots_of(first, source.database.get());
  // A table with the option `document` is read like a collection.
  if (!plan || !first.option("document").empty()) return std::unique_ptr<tables::TableSource>();
  FLEXI_TRY(parts.front().open());  // checks the options
  tables::SnapshotRequest request{.sessions = jobs};
  std::vector<drivers::Endpoint> sources;
  tables::Names names;
  for (const auto& part : parts) {
    FLEXI_TRY(sources.emplace_back(), drivers::Endpoint::parse(part.url));
    // These concern flows.
    std::erase_if(sources.back().options,
                  [](auto& option) { return option.first == "id" || option.first == "shared"; });
    names.push_back(part.input.name);
    request.needs_horizon |= !part.input.cursor.empty();
  }
  FLEXI_TRY(auto begin, plan(sources));
  return tables::make_snapshot_source(std::move(begin), request, std::move(names));
}

}  // namespace flexi::apps
