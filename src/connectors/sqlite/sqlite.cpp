// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/sqlite.hpp"

#include <filesystem>
#include <fstream>

#include "connectors/sqlite/positions.hpp"
#include "connectors/sqlite/sources.hpp"
#include "connectors/sqlite/store.hpp"
#include "formats/sqlite_header.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

/// By its content, or else by its extension.
bool is_database_path(const std::string& text) {
  const std::filesystem::path path = runtime::expand_home(text);
  std::error_code failed;
  if (exists(path, failed) && !is_regular_file(path, failed)) return false;
  std::string head(formats::kSqliteHeader.size(), ' ');
  if (std::ifstream(path).read(head.data(), std::ssize(head)).gcount() > 0) return head == formats::kSqliteHeader;
  const auto extension = runtime::in_lower_case(path.extension().string());
  return !text.contains('*') &&
         (extension == ".sqlite" || extension == ".sqlite3" || extension == ".db" || extension == ".db3");
}

std::string describe_position(const std::string& checkpoint) {
  if (const auto changes = ChangePosition::parse(checkpoint); !changes.tables.empty())
    return changes.is_settled ? "after the snapshot" : "in the snapshot";
  if (const auto cursor = CursorPosition::parse(checkpoint); cursor.ties.rows > 0) return "after " + cursor.value;
  const auto scan = ScanPosition::parse(checkpoint);
  return scan.is_complete     ? "the end"
         : scan.read.rows > 0 ? "after row " + std::to_string(scan.read.rows)
                              : "the beginning";
}

Result<std::string> reset_table(const std::string& checkpoint, const std::string& table) {
  auto position = ChangePosition::parse(checkpoint);
  if (!position.tables.contains(table)) return core::not_found("the source has read no table " + table);
  position.tables[table] = {};
  return position.str();
}

bool reads_once(const drivers::Endpoint& from) {
  const auto options = ReadOptions::of(from);
  return options && options.value().changes.empty() && options.value().cursor.empty();
}

std::string_view after_restore(const drivers::Endpoint& from) {
  if (from.option("changes").empty()) return kResumesAtBackup;
  return "reads the rows appended since the backup again, and takes a new snapshot of each table that has other "
         "changes";
}

const Guarantee kSourceGuarantee{
    .delivery = "each row once; `changes` skips the states between two polls",
    .conditions = {
        "An interrupted read without a cursor continues if the rows already read are unchanged, and otherwise stops.",
        "A cursor misses deletes, and a row that is written with a lower value. It warns if an integer cursor seems to "
        "have been set back.",
        "Without `AUTOINCREMENT`, SQLite reuses ids. If the last row read is deleted or changed, the source therefore "
        "warns of a possible loss.",
        "If more than 1,000 rows share the last value, or 250,000 the last date, and one of them changes, all may be "
        "read again, with a warning.",
    }};

const Guarantee kDestinationGuarantee{
    .delivery = "once",
    .conditions = {
        "The position is synced to `flexiconnect_cursors` in the same transaction. That does not cover `--restart`, a "
        "new data folder, or RabbitMQ as the buffer; `upsert=` or a column `message_id TEXT UNIQUE` does.",
    }};

}  // namespace

const Connector kConnector{
    .schemes = {"sqlite"},
    .addressing = {.path_is_file = true,
                   .selectors = {{.option = "table"},
                                 {.option = "query"},
                                 {.option = "cursor", .default_value = "none"},
                                 {.option = "changes"}}},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_position,
    .placement = Connector::Placement::host,
    .can_peek = true,
    .reads_changes = [](const drivers::Endpoint& from) { return !from.option("changes").empty(); },
    .open_database = open_database,
    .reset_table = reset_table,
    .claims_path = is_database_path,
    .is_finite = reads_once,
    .names_one_table = [](const drivers::Endpoint& to) { return !to.option("table").empty(); },
    .after_restore = after_restore,
    .summary = "Rows of a table or query in an SQLite file, or the changes of several tables",
    .example = "sqlite:shop.db?table=orders",
    .order = "kept",
    .as_source = kSourceGuarantee,
    .as_destination = kDestinationGuarantee};

}  // namespace flexi::connectors::sqlite
