// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/mysql.hpp"

#include "connectors/mysql/changes/change_source.hpp"
#include "connectors/mysql/read/integer_cursor.hpp"
#include "tables/scan_position.hpp"

namespace flexi::connectors::mysql {

namespace {

std::string describe_read_position(const std::string& checkpoint) {
  if (const auto text = changes::describe_checkpoint(checkpoint)) return *text;
  if (const auto scan = tables::ScanPosition::parse(checkpoint)) return "after " + std::to_string(scan->rows) + " rows";
  const auto position = NumberPosition::parse(checkpoint);
  return position && position->numbers.has_rows()
             ? "after row " + std::to_string(position->numbers.last())
             : "the beginning";
}

bool reads_changes(const drivers::Endpoint& from) { return !from.option("changes").empty(); }
bool reads_once(const drivers::Endpoint& from) {
  return from.option("cursor") == "none" || (from.option("cursor").empty() && !from.option("query").empty());
}

std::string_view after_restore(const drivers::Endpoint& from) {
  if (from.option("changes").empty()) return kResumesAtBackup;
  return "reads the changes since the backup again if the binary log still has them; otherwise it stops until "
         "`flexiconnect sources reset`";
}

const Guarantee kSourceGuarantee{
    .delivery = "each row or change once",
    .conditions = {
        "An integer cursor reads late commits too. An `INSERT` that has drawn its number and waits for a lock is "
        "awaited for ten minutes, or 1,000 later gaps.",
        "A time or date cursor looks back an hour on a replica. Without the `PROCESS` privilege it warns, because only "
        "`lag` covers late commits. No cursor sees deletes.",
        "An interrupted snapshot resumes if the primary key consists of numbers and short strings; otherwise that "
        "table starts again.",
        "For `changes`, `binlog_expire_logs_seconds` must exceed the longest outage and snapshot. A purged position or "
        "a restored server stops the source until it is reset.",
    }};

const Guarantee kDestinationGuarantee{
    .delivery = "once",
    .conditions = {
        "The table must use InnoDB. A row of `flexiconnect_cursors` is written in the same transaction.",
        "`upsert` or a column `message_id varbinary(255) UNIQUE` also covers `--restart`.",
    }};

}  // namespace

const Connector kConnector{
    .schemes = {"mysql"},
    .addressing =
        {.default_ports = {3306},
         .selectors = {{.option = "query"}, {.option = "cursor", .default_value = "id"}, {.option = "changes"}}},
    .source =
        [](const drivers::Endpoint& from) {
          return reads_changes(from) ? changes::make_source(from) : make_source(from);
        },
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_read_position,
    .can_peek = true,
    .reads_changes = reads_changes,
    .open_database = open_database,
    .reset_table = changes::reset_table,
    .is_finite = reads_once,
    .after_restore = after_restore,
    .summary = "Rows of a MySQL or MariaDB table or query, or the changes of several tables",
    .example = "mysql://user:password@host/database/table",
    .order = "kept",
    .as_source = kSourceGuarantee,
    .as_destination = kDestinationGuarantee};

}  // namespace flexi::connectors::mysql
