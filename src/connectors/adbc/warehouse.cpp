// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/warehouse.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "connectors/adbc/catalog.hpp"
#include "connectors/adbc/load_transaction.hpp"
#include "connectors/adbc/old_table.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

Result<tables::SyncSurvey> survey_named_table(Session& session, const std::string& table,
                                              const tables::Partition& partition) {
  const auto& vendor = session.vendor();
  if (vendor.types.empty())
    return core::invalid_argument(
        "this database can only be read. Through ADBC, sync writes PostgreSQL, SQLite, DuckDB, "
        "chDB, Snowflake, BigQuery and SQL Server");
  const auto name = qualified_name(session, table);
  if (name.table.empty() || std::max(name.schema.size(), name.table.size()) > vendor.max_name_bytes)
    return core::invalid_argument("a name has 1 to " + std::to_string(vendor.max_name_bytes) +
                                  " bytes: choose another --table");
  LoadLog log(session, name);
  FLEXI_TRY(const auto old, OldTable::of(session, log, name, partition));
  return old.survey;
}

class Warehouse final : public tables::TableSink {
 public:
  explicit Warehouse(std::vector<Address> tables) : tables_(std::move(tables)) {}

  Traits traits() const override { return {.matches_rows = true, .writes_all_columns = true}; }
  void limit_to(const tables::Partition& partition) override { partition_ = partition; }
  std::string name_of(std::size_t table) const override { return tables_[table].name; }

  Result<std::vector<Group>> groups() override {
    FLEXI_TRY(session_.get(tables_.front()));  // so that a wrong password is tried only once
    return tables::single_groups(tables_.size());
  }

  Result<tables::SyncSurvey> survey(std::size_t index, const core::Diagnostics&) override {
    const auto& table = tables_[index];
    FLEXI_TRY(auto* session, session_.get(table));
    auto survey = table.about(survey_named_table(*session, table.table, partition_));
    if (!survey) session_.reset();
    return survey;
  }

  Result<std::unique_ptr<tables::SinkTransaction>> begin(const Group& group,
                                                         std::span<const tables::TableContent> contents,
                                                         const tables::LoadContext& context) override {
    return begin_load(session_, tables_[group.front()], contents.front(), context);
  }

  /// Of the tables in the same schema.
  Result<std::vector<tables::SyncState>> list_states() override {
    FLEXI_TRY(auto* session, session_.get(tables_.front()));
    FLEXI_TRY(const auto records, LoadLog(*session, {qualified_name(*session, tables_.front().table).schema}).read());
    std::set<std::string> seen;
    std::vector<tables::SyncState> states;
    for (const auto& record : records)
      if (seen.insert(record.table).second) states.push_back(record.state);
    return states;
  }

 private:
  const std::vector<Address> tables_;
  tables::Partition partition_;
  SharedSession session_;
};

}  // namespace

Result<std::unique_ptr<tables::TableSink>> open_warehouse(const tables::Names& urls) {
  std::vector<Address> tables;
  for (const auto& url : urls) {
    FLEXI_TRY(auto to, drivers::Endpoint::parse(url));
    FLEXI_TRY(tables.emplace_back(), Address::of(std::move(to), Address::Role::destination));
  }
  return std::unique_ptr<tables::TableSink>(std::make_unique<Warehouse>(std::move(tables)));
}

}  // namespace flexi::connectors::adbc
