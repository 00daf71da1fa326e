// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/postgres.hpp"

#include "connectors/postgres/changes/position.hpp"
#include "connectors/postgres/database_reader.hpp"
#include "connectors/postgres/progress.hpp"
#include "tables/scan_position.hpp"

namespace flexi::connectors::postgres {

namespace {

std::string describe_progress(const std::string& checkpoint) {
  if (const auto changes = ChangePosition::parse(checkpoint))
    return (changes->partial_snapshot.empty() ? lsn_text(changes->lsn) : "in the snapshot") + " of the slot " + changes->slot;
  if (const auto scan = tables::ScanPosition::parse(checkpoint)) return "after " + std::to_string(scan->rows) + " rows";
  const auto progress = Progress::parse(checkpoint);
  return progress ? "after row " + std::to_string(progress->last()) : "the beginning";
}

bool reads_once(const drivers::Endpoint& from) { return from.option("cursor") == "none" || (from.option("cursor").empty() && !from.option("query").empty()); }

}  // namespace

const Connector kConnector{
    .schemes = {"postgres", "postgresql"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_progress,
    .can_peek = true,
    .reads_changes = [](const drivers::Endpoint& from) { return !from.option("changes").empty(); },
    .open_database = open_database,
    .reset_table = reset_table,
    .is_finite = reads_once,
    .summary = "Rows of a PostgreSQL table or query, or the changes of several tables",
    .example = "postgres://user:password@host/database/table",
    .guarantees =
        "Order is kept. Each row is read once, also if it commits late. Each message is stored once, by an id column, an upsert key or a cursor row."};

}  // namespace flexi::connectors::postgres
