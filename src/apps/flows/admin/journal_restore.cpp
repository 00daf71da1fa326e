// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/journal_restore.hpp"

#include <fstream>

#include "apps/flows/endpoints.hpp"
#include "pipeline/pipeline.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_parts.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::apps {

using core::Result;
using drivers::sqlite::Connection;

namespace {

/// Endpoint::parse() would expand and decode it a second time.
drivers::Endpoint split_canonical_address(std::string_view address) {
  auto parts = runtime::split_url(address);
  drivers::Endpoint endpoint{.scheme = std::string(parts.scheme), .path = std::string(parts.path)};
  while (const auto option = runtime::take_parameter(parts.query))
    endpoint.options.emplace_back(option->name, option->value);
  return endpoint;
}

std::string_view source_consequence(const core::EndpointIdentity& identity) {
  using Position = connectors::Connector::Position;
  const auto from = split_canonical_address(identity.base);
  const auto* connector = connector_of(from);
  if (!connector) return "is not supported by this version";
  if (connector->after_restore) return connector->after_restore(from);
  if (connector->position == Position::none || connector->reads_pipe(from)) return connectors::kCannotReadAgain;
  return connector->position == Position::checkpoint ? connectors::kResumesAtBackup : connectors::kResumesAtServer;
}

/// A database is in WAL mode from its first use on, and a backup is not.
bool has_rollback_journal(const std::string& database) {
  constexpr std::streamoff kWriteVersionOffset = 18;
  return std::ifstream(database, std::ios::binary).seekg(kWriteVersionOffset).get() == 1;
}

}  // namespace

Result<bool> adopt_copied_backup(const std::string& database) {
  if (!has_rollback_journal(database)) return false;
  FLEXI_TRY(const auto connection, Connection::open(database, Connection::Mode::read_write));
  FLEXI_TRY(const bool has_journal, connection->use("SELECT 1 FROM sqlite_master WHERE name = 'journal_state'").step());
  if (!has_journal) return false;
  FLEXI_TRY(connection->execute(stores::journal::kBeginNewEpoch));
  return true;
}

Result<std::optional<core::Journal::Snapshot>> journal_of_backup(const std::string& file) {
  FLEXI_TRY(auto connection, Connection::open(file, Connection::Mode::read_only));
  FLEXI_TRY(const bool has_journal,
            connection->use("SELECT 1 FROM schema_versions WHERE component = 'journal'").step());
  if (!has_journal) return std::nullopt;
  FLEXI_TRY(auto journal, stores::journal::open(*connection));
  FLEXI_TRY(auto snapshot, journal->load());
  return std::optional(std::move(snapshot));
}

Result<void> dead_letter_journal(drivers::sqlite::Database& database, const std::string& path,
                                 std::string_view reason) {
  runtime::Metrics metrics;
  const auto scheduler = pipeline::make_thread_scheduler();
  FLEXI_TRY(auto journal, stores::journal::open(database, path));
  FLEXI_TRY(auto flows, pipeline::Pipeline::open({.journal = *journal,
                                                  .scheduler = *scheduler,
                                                  .log = runtime::LogSink::none(),
                                                  .metrics = metrics}));
  return flows->dead_letter_backlogs(std::string(reason));
}

std::string restore_warnings(const core::Journal::Snapshot& journal) {
  std::string lines;
  for (auto& source : journal.sources)
    if (!source.retired)
      lines += "  source " + source.identity.label + ": " + std::string(source_consequence(source.identity)) + "\n";
  for (auto& cursor : journal.cursors)
    if (!cursor.parked)
      lines += "  destination " + cursor.identity.label + ": may be sent messages that it already has\n";
  return lines.empty() ? lines
                       : "These sources and destinations may have moved on since the backup was made:\n" + lines;
}

}  // namespace flexi::apps
