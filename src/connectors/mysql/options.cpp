// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/options.hpp"

#include "connectors/mysql/changes/change_source.hpp"

namespace flexi::connectors::mysql {

using core::Result;

void ReadOptions::describe(runtime::OptionVisitor& v) {
  v.field("query", query, "A SELECT statement to read instead of a table");
  v.field("cursor", cursor,
          "An increasing integer column, a time or date column, or none to read all rows once; by default id, if the "
          "table has it");
  begin.describe(v);
  v.field("payload", payload, "The column that is the message; by default the whole row is");
  v.field("poll", poll, "How often to look for new rows", {.least = 10});
  v.field("lag", lag, "With a time or date cursor: how much a row's time may precede the start of its transaction");
  zero_dates.describe(v);
}

Result<ReadOptions> ReadOptions::of(const drivers::Endpoint& from) {
  ReadOptions options;
  changes::Options of_changes;  // for the reference, and for hints at misspelt names
  const auto describe = [&](runtime::OptionVisitor& v) {
    options.describe(v);
    of_changes.describe(v);
  };
  FLEXI_TRY(options.address, Address::of(from, describe));
  for (const std::string name :
       {"exclude", "snapshot", "follow", "jobs", "cascades", "events", "topic_prefix", "decimal_mode"})
    if (!from.option(name).empty()) return from.wrong("option " + name + " has no effect without changes");
  if (const auto parsed = options.begin.parse(); !parsed) return from.wrong(parsed.error().message);
  options.query.erase(options.query.find_last_not_of("; \t\r\n") + 1);
  if (options.address.table.empty() == options.query.empty())
    return from.wrong(
        "must name either a table, as in mysql://user:password@host/database/table, or ?query=SELECT…, or ?changes=*");
  if (options.payload == "none") options.payload.clear();
  options.is_lag_given = !from.option("lag").empty();
  return options;
}

void WriteOptions::describe(runtime::OptionVisitor& v) {
  v.field("create", create, "Create missing tables, add new columns and widen types");
  v.field("triggers", triggers,
          "With apply=changes: none makes the changes of a table with triggers wait, and all lets them fire",
          {.one_of = "none, all"});
  v.field("round", round, "A column may round a number, shorten a time, or drop trailing spaces");
  tables::WriteOptions::describe(v);
}

Result<WriteOptions> WriteOptions::of(const drivers::Endpoint& to) {
  if (!to.option("schema").empty())
    return to.wrong("MySQL has no schemas within a database: name the database in the address instead");
  WriteOptions options;
  FLEXI_TRY(options.address, Address::of(to, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  options.table = options.address.table;
  FLEXI_TRY(options.validate(to));
  if (options.address.table.empty() && !options.is_mirror())
    return to.wrong(
        "names no table: write mysql://user:password@host/database/table (in copy, you can add --table NAME instead)");
  return options;
}

}  // namespace flexi::connectors::mysql
