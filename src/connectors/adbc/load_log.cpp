// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/load_log.hpp"

#include <algorithm>
#include <random>
#include <tuple>

#include "connectors/adbc/catalog.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

/// It means the same in every dialect, and has nothing that a driver takes for a parameter.
std::string escaped_literal(std::string_view text) {
  std::string literal = "'";
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && std::string_view("%'\\?;").find(c) == std::string_view::npos) literal += c;
    else literal += runtime::percent_escape(c);
  }
  return literal + "'";
}

}  // namespace

LoadLog::LoadLog(Session& session, TableName table)
    : session_(session), table_(std::move(table)),
      log_{table_.schema, session.vendor().stored_name("flexiconnect_loads")},
      stage_prefix_(session.vendor().stored_name("flexiconnect_stage_") +
                    std::to_string(runtime::murmur64(table_.table)) + "_") {}

Result<bool> LoadLog::exists() {
  if (exists_) return true;
  FLEXI_TRY(const auto found, list_tables(session_, log_.schema, log_.table));
  exists_ = std::ranges::any_of(found, [this](auto& each) { return each.name.table == log_.table; });
  return exists_;
}

Result<std::vector<LoadRecord>> LoadLog::read() {
  std::vector<LoadRecord> records;
  FLEXI_TRY(const bool has_log, exists());
  if (!has_log) return records;
  auto query = "SELECT table_name, stage_name, sync_state, column_types, signature FROM " + log_.sql(session_.vendor());
  if (!table_.table.empty()) query += " WHERE table_name = " + escaped_literal(table_.table);
  FLEXI_TRY(auto rows, session_.select(query));
  for (auto& row : rows) {
    for (auto& text : row) text = runtime::percent_decode(text);
    FLEXI_TRY(auto state, tables::SyncState::parse(row[2]));
    records.push_back({row[0], row[1], std::move(state), row[3], row[4]});
  }
  std::ranges::sort(records, std::greater(), [](auto& record) { return std::tie(record.state.run, record.stage); });
  return records;
}

/// Another run may create either of them first.
Result<void> LoadLog::create() {
  const auto& vendor = session_.vendor();
  if (exists_) return core::ok();
  FLEXI_TRY(bool is_there, has_schema(session_, log_.schema));
  if (!is_there) {
    auto created = session_.execute(fill(vendor.create_schema, {{"schema", vendor.quote(log_.schema)}}));
    FLEXI_TRY(is_there, has_schema(session_, log_.schema));
    if (!created && !is_there) return created;
  }
  LoadColumns columns{{.type = {.kind = Kind::int64, .name = "run"}}};
  for (const auto* name : {"table_name", "stage_name", "sync_state", "column_types", "signature"})
    columns.push_back({.type = {.name = name}});
  auto created = create_table(session_, log_, columns, {});
  FLEXI_TRY(is_there, exists());
  if (is_there) return core::ok();
  if (!created) return created;
  return core::invalid_argument("the driver does not list the tables of \"" + log_.schema +
                                "\": check that name's case");
}

TableName LoadLog::new_stage() const {
  std::random_device random;
  return {table_.schema, stage_prefix_ + std::to_string(std::uniform_int_distribution<std::uint64_t>()(random))};
}

Result<void> LoadLog::drop_stages_except(const std::string& own) {
  FLEXI_TRY(const auto stages, list_tables(session_, table_.schema, stage_prefix_));
  for (const auto& stage : stages) {
    FLEXI_TRY(stage.name.table == own ? core::ok() : drop_table(session_, stage.name));
  }
  return core::ok();
}

Result<void> LoadLog::append(const LoadRecord& record) {
  auto sql = "INSERT INTO " + log_.sql(session_.vendor()) + " SELECT " + std::to_string(record.state.run);
  for (const auto& text : {table_.table, record.stage, record.state.str(), record.types, record.signature})
    sql += ", " + escaped_literal(text);
  return session_.execute(sql);
}

Result<std::int64_t> LoadLog::claim(LoadRecord record) {
  FLEXI_TRY(auto records, read());
  if (!records.empty() && records.front().state.run != record.state.run) return overtaken();
  record.state.run += is_claim(record.state) ? 2 : 1;
  FLEXI_TRY(append(record));
  // Otherwise two simultaneous runs would often stop each other.
  FLEXI_TRY(records, read());
  if (records.empty() || records.front().stage != record.stage) return overtaken();
  FLEXI_TRY(drop_stages_except(record.stage));
  FLEXI_TRY(session_.count(TableName{table_.schema, record.stage}.sql(session_.vendor()) + " WHERE 1 = 0"));
  return record.state.run;
}

Result<void> LoadLog::complete(LoadRecord record) {
  ++record.state.run;
  return replace(record);
}

LoadLog LoadLog::log_of(const tables::Partition& partition) const {
  LoadLog log(session_, {table_.schema, partition.state_name(table_.table)});
  log.exists_ = exists_;
  return log;
}

Result<tables::SyncState> LoadLog::read_partition(const tables::Partition& partition) {
  FLEXI_TRY(const auto records, log_of(partition).read());
  return records.empty() ? tables::SyncState() : records.front().state;
}

Result<void> LoadLog::write_partition(const tables::Partition& partition, const tables::SyncState& state) {
  return log_of(partition).replace({.state = state});
}

Result<void> LoadLog::replace(const LoadRecord& record) {
  FLEXI_TRY(append(record));
  // Older records do no harm.
  (void)session_.execute("DELETE FROM " + log_.sql(session_.vendor()) + " WHERE table_name = " +
                         escaped_literal(table_.table) + " AND run < " + std::to_string(record.state.run));
  return core::ok();
}

}  // namespace flexi::connectors::adbc
