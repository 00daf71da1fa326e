// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/repeated_run.hpp"

#include <algorithm>
#include <optional>

#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "connectors/http/position.hpp"
#include "connectors/mongodb/read/position.hpp"
#include "connectors/sqlite/positions.hpp"
#include "drivers/sqlite/connection.hpp"
#include "tables/read/single_snapshot.hpp"
#include "tables/scan_position.hpp"

namespace flexi::apps {

using core::Result;

namespace {

struct EarlierRuns {
  std::string checkpoint{};
  bool has_waiting = false, has_failed = false;
};

/// None: the journal has no source yet, or a format that opening it will migrate.
std::optional<EarlierRuns> read_earlier_runs(const CopyState& state) {
  using drivers::sqlite::Connection;
  const auto connection = Connection::open(state.database_file(), Connection::Mode::read_write);
  if (!connection) return std::nullopt;
  auto row = connection.value()->use("SELECT checkpoint, (SELECT sum(pending) FROM journal_cursors), "
                                     "(SELECT sum(dead) FROM journal_cursors) FROM journal_sources ORDER BY id DESC");
  if (const auto found = row.step(); !found || !found.value()) return std::nullopt;
  return EarlierRuns{.checkpoint = row.text(0), .has_waiting = row.integer(1) > 0, .has_failed = row.integer(2) > 0};
}

/// A known id would make its record a duplicate or, if it has changed, a dead letter.
Result<void> forget_position_and_ids(const CopyState& state) {
  using drivers::sqlite::Connection;
  FLEXI_TRY(const auto connection, Connection::open(state.database_file(), Connection::Mode::read_write));
  return connection->execute("BEGIN IMMEDIATE; UPDATE journal_sources SET checkpoint = x''; "
                             "DELETE FROM journal_keys; DELETE FROM journal_key_index; COMMIT");
}

std::string named_cursor(const drivers::Endpoint& from) {
  const auto name = from.option("cursor");
  return name == "none" ? "" : name;
}

/// Whether the source would end at this checkpoint without asking its system.
bool has_read_everything(const CopyAddresses& addresses, const std::string& checkpoint) {
  const auto from = drivers::Endpoint::parse(addresses.from()).value();
  if (from.scheme.starts_with("http")) {
    const auto position = connectors::http::Position::parse(checkpoint);
    return addresses.is_finite && position && position.value().finished;
  }
  if (!is_database(addresses.from()) || !named_cursor(from).empty()) return false;
  if (from.scheme.starts_with("mongodb")) {
    const auto position = connectors::mongodb::Position::parse(checkpoint);
    return addresses.is_finite && !position.run.empty() && !position.in_snapshot;
  }
  if (const auto snapshot = tables::SingleSnapshotPosition::parse(checkpoint)) return snapshot->is_complete;
  if (const auto scan = tables::ScanPosition::parse(checkpoint)) return scan->is_complete;
  return connectors::sqlite::ScanPosition::parse(checkpoint).is_complete;
}

}  // namespace

bool all_destinations_upsert(const CopyAddresses& addresses) {
  const auto upserts = [](const runtime::NamedAddress& entry) {
    const auto destination = check_destination(sample_address(entry.url));
    return destination && destination.value() && destination.value()->overwrites_by_key() && !applies_changes(entry);
  };
  return std::ranges::all_of(addresses.action.to, upserts);
}

std::string stored_checkpoint(const CopyState& state) {
  const auto earlier = read_earlier_runs(state);
  return earlier ? earlier->checkpoint : state.record().checkpoint;
}

Result<RunStart> prepare_start(CopyState& state, const CopyAddresses& addresses, const CopyRequest& request) {
  if (state.is_fresh()) return RunStart::fresh;
  if (addresses.source_path || !addresses.can_restart) return RunStart::resumed;
  const auto journal = read_earlier_runs(state);
  const auto earlier = journal.value_or(EarlierRuns{.checkpoint = state.record().checkpoint});
  if (!has_read_everything(addresses, earlier.checkpoint)) return RunStart::resumed;
  const bool finishes_earlier_run = earlier.has_waiting || (earlier.has_failed && request.retry_failed);
  if (finishes_earlier_run || !all_destinations_upsert(addresses)) return RunStart::reads_nothing;
  FLEXI_TRY(journal ? forget_position_and_ids(state) : core::ok());
  state.forget_earlier_runs();
  return RunStart::reads_again;
}

std::string cursor_column(const CopyAddresses& addresses, const std::string& checkpoint) {
  const auto from = drivers::Endpoint::parse(addresses.from()).value();
  const bool reads_rows =
      is_database(addresses.from()) && from.option("changes").empty() && !from.scheme.starts_with("mongodb");
  if (!reads_rows || addresses.is_finite) return {};
  if (!named_cursor(from).empty()) return named_cursor(from);
  // A table without an integer id is scanned instead.
  return checkpoint.empty() || tables::ScanPosition::parse(checkpoint) ? "" : "id";
}

}  // namespace flexi::apps
