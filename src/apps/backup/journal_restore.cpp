// SPDX-License-Identifier: Apache-2.0
#include "apps/backup/journal_restore.hpp"

#include "pipeline/pipeline.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::apps {

using core::Result;
using drivers::sqlite::Connection;

namespace {

const char* source_consequence(std::string_view kind) {
  if (kind == "file" || kind == "postgres" || kind == "mysql" || kind == "cron" || kind == "events")
    return "resumes at the position in the backup, so later messages may be read again";
  return "its server tracks the position, so messages acknowledged since the backup are not read again";
}

}  // namespace

Result<std::optional<core::Journal::Snapshot>> journal_of_backup(const std::string& file) {
  FLEXI_TRY(auto connection, Connection::open(file, Connection::Mode::read_only));
  FLEXI_TRY(const bool has_journal, connection->use("SELECT 1 FROM schema_versions WHERE component = 'journal'").step());
  if (!has_journal) return std::nullopt;
  FLEXI_TRY(auto journal, stores::journal::open(*connection));
  FLEXI_TRY(auto snapshot, journal->load());
  return std::optional(std::move(snapshot));
}

Result<void> dead_letter_journal(drivers::sqlite::Database& database, const std::string& path, std::string_view reason) {
  runtime::Metrics metrics;
  const auto scheduler = pipeline::make_thread_scheduler();
  FLEXI_TRY(auto journal, stores::journal::open(database, path));
  FLEXI_TRY(auto flows, pipeline::Pipeline::open({.journal = *journal, .scheduler = *scheduler, .log = runtime::LogSink::none(), .metrics = metrics}));
  return flows->dead_letter_backlogs(std::string(reason));
}

std::string restore_warnings(const core::Journal::Snapshot& journal) {
  std::string lines;
  for (auto& source : journal.sources)
    if (!source.retired) lines += "  source " + source.identity.label + ": " + source_consequence(source.identity.kind) + "\n";
  for (auto& cursor : journal.cursors)
    if (!cursor.parked) lines += "  destination " + cursor.identity.label + ": may be sent messages that it already has\n";
  return lines.empty() ? lines : "These sources and destinations may have moved on since the backup was made:\n" + lines;
}

}  // namespace flexi::apps
