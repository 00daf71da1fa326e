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
  return position && position->has_rows() ? "after row " + std::to_string(position->last) : "the beginning";
}

bool reads_changes(const drivers::Endpoint& from) { return !from.option("changes").empty(); }
bool reads_once(const drivers::Endpoint& from) { return from.option("cursor") == "none" || (from.option("cursor").empty() && !from.option("query").empty()); }

}  // namespace

const Connector kConnector{
    .schemes = {"mysql"},
    .source = [](const drivers::Endpoint& from) { return reads_changes(from) ? changes::make_source(from) : make_source(from); },
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_read_position,
    .can_peek = true,
    .reads_changes = reads_changes,
    .open_database = open_database,
    .reset_table = changes::reset_table,
    .is_finite = reads_once,
    .summary = "Rows of a MySQL or MariaDB table or query, or the changes of several tables",
    .example = "mysql://user:password@host/database/table",
    .guarantees = "Order is kept. Each row is read once, also if it commits late. Each message is stored once, by a cursor row in its transaction."};

}  // namespace flexi::connectors::mysql
