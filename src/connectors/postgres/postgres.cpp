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
    return (changes->partial_snapshots.empty() ? lsn_text(changes->lsn) : "in the snapshot") + " of the slot " +
           changes->slot;
  if (const auto scan = tables::ScanPosition::parse(checkpoint)) return "after " + std::to_string(scan->rows) + " rows";
  const auto progress = Progress::parse(checkpoint);
  return progress && progress->has_rows() ? "after row " + std::to_string(progress->last()) : "the beginning";
}

/// The default name of a slot changes with the tables, and an abandoned slot would retain WAL without limit.
std::string keep_slot(const drivers::Endpoint& from, const std::string& checkpoint) {
  const auto position = ChangePosition::parse(checkpoint);
  if (!position || from.option("changes").empty() || !from.option("slot").empty()) return {};
  return ChangePosition{.slot = position->slot}.str();
}

bool reads_once(const drivers::Endpoint& from) {
  return from.option("cursor") == "none" || (from.option("cursor").empty() && !from.option("query").empty());
}

/// Of the session settings in libpq's `options`, only this one selects other tables.
std::string search_path_setting(const drivers::Endpoint& endpoint) {
  const auto settings = endpoint.option("options");
  const auto at = settings.rfind("search_path=");
  return at == settings.npos ? "" : settings.substr(at, settings.find(" -", at) - at);
}

std::string_view after_restore(const drivers::Endpoint& from) {
  if (from.option("changes").empty()) return kResumesAtBackup;
  return "stops if its replication slot has advanced since the backup; then empty any mirror, and run `flexiconnect "
         "sources reset LABEL` for a new snapshot";
}

const Guarantee kSourceGuarantee{
    .delivery = "each row or change once; a resumed snapshot overlaps with the changes after it",
    .conditions = {
        "An integer cursor reads rows in the order in which they become visible. It skips no late commit, provided "
        "that the `INSERT` itself draws the number (as identity and `serial` columns do) from a sequence without "
        "`CACHE` and `CYCLE`.",
        "A time or date cursor reads once each version of a row that a poll sees. It misses deletes, and a row whose "
        "time is "
        "more than `lag` before the start of its transaction. Rows beyond its position are repeated if a column is "
        "added, or if a query's values differ in each poll.",
        "An interrupted read without a cursor resumes after the last key, so a row whose key was changed meanwhile can "
        "be missed or repeated.",
        "A slot that was dropped, invalidated, lost in a failover or read by another program stops a change source "
        "until it is reset. So does a restored server, or a restored journal that the slot has passed.",
    }};

const Guarantee kDestinationGuarantee{
    .delivery = "once",
    .conditions = {
        "Duplicates are prevented by the `upsert` key, a unique column `message_id` (or the one that `id` names), or "
        "else a row of `flexiconnect_cursors`.",
        "That row covers crashes and outages, but not a new data folder, `restore` or `--restart`, and cannot be used "
        "where RabbitMQ is the buffer.",
        "Where `synchronous_commit` is `off`, its transactions use `local`, so a crash of the server loses nothing.",
        "A row that a trigger drops counts as delivered, with a warning unless the table is a view or has inheritance "
        "children.",
    }};

}  // namespace

const Connector kConnector{
    .schemes = {"postgres", "postgresql"},
    .addressing = {.default_ports = {5432, 5432},
                   .selectors = {{.option = "cursor", .default_value = "id"},
                                 {.option = "changes"},
                                 {.option = "query"},
                                 {.option = "schema", .default_value = "public"}},
                   .nested_selector = search_path_setting},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_progress,
    .can_peek = true,
    .reads_changes = [](const drivers::Endpoint& from) { return !from.option("changes").empty(); },
    .open_database = open_database,
    .reset_checkpoint = keep_slot,
    .reset_table = reset_table,
    .is_finite = reads_once,
    .after_restore = after_restore,
    .summary = "Rows of a PostgreSQL table or query, or the changes of several tables",
    .example = "postgres://user:password@host/database/table",
    .order = "kept",
    .as_source = kSourceGuarantee,
    .as_destination = kDestinationGuarantee};

}  // namespace flexi::connectors::postgres
