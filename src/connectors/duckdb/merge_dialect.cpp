// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/merge_dialect.hpp"

#include <utility>

#include "connectors/duckdb/stored_rows.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::connectors::duckdb {

using core::Result;

namespace {

bool draws_numbers(const Column& column) { return column.default_sql.starts_with("nextval("); }

class DuckdbMerge final : public tables::MergeDialect {
 public:
  explicit DuckdbMerge(MergeParts parts) : parts_(std::move(parts)) {}

  bool has_other_writers() const override { return false; }
  bool rewrites_assigned_columns() const override { return true; }

  Result<tables::StateRow> find_state(const std::string& name) override {
    FLEXI_TRY(const auto* table, parts_.find_table(name));
    tables::StateRow row{.name = table->name.registry_name()};
    FLEXI_TRY(const bool exists, has_rows(*parts_.session, "duckdb_tables()" + TableName{.table = row.table}.where()));
    if (!exists) row.creation = "CREATE TABLE " + row.table + " (name VARCHAR, state VARCHAR)";
    return row;
  }

  Result<std::string> mirror_owner(const std::string& table) override {
    FLEXI_TRY(const auto entry, parts_.store.load_entry(table));
    return entry.ownership.owner;
  }

  Result<std::unique_ptr<tables::TargetTable>> open_staging(const std::string& name,
                                                            const tables::Staging& staging) override {
    FLEXI_TRY(const auto* table, parts_.find_table(name));
    auto staged = *table;
    staged.name = {.table = staging.name};
    for (auto& column : staged.columns)
      if (column.is_generated || draws_numbers(column)) column.default_sql.clear();
    const auto definition = [](const Column& column) {
      return quoted_name(column.name) + " " + column.declared +
             (column.has_default() ? " DEFAULT (" + column.default_sql + ")" : "");
    };
    FLEXI_TRY(parts_.session->execute("CREATE TEMP TABLE " + staging.name + " (" +
                                      runtime::joined(staged.columns, definition) + ")"));
    parts_.session->expect_join();
    return make_target_table(*parts_.session, name, std::move(staged), parts_.may_round, parts_.outcome);
  }

  std::unique_ptr<tables::StoredRows> open_stored_rows(const std::string& name, const tables::Staging& staging,
                                                       const tables::SyncSurvey&) override {
    const auto table = parts_.find_table(name);
    if (!table) return nullptr;
    return make_stored_rows(*parts_.session, *table.value(), staging, parts_.may_round);
  }

  tables::LoadOutcome end_load() override {
    return parts_.outcome.widenings.empty() ? tables::LoadOutcome::complete : tables::LoadOutcome::begin_again;
  }

  Result<void> begin_update() override { return parts_.session->begin_update(); }

  /// A sequence advances only by drawing its numbers.
  Result<void> advance_sequences(const std::string& name, const tables::Names& columns) override {
    FLEXI_TRY(const auto* table, parts_.find_table(name));
    for (const auto& column : table->columns) {
      if (!draws_numbers(column) || !tables::has_name(columns, column.name)) continue;
      if (column.type.family() != rows::Type::integer) continue;
      FLEXI_TRY(const auto lag, parts_.session->query("SELECT greatest(max(" + quoted_name(column.name) + ") - " +
                                                      column.default_sql + ", 0) FROM " + table->name.sql()));
      FLEXI_TRY(parts_.session->query("SELECT max(" + column.default_sql + ") FROM range(" + lag.at(0).at(0) + ")"));
    }
    return core::ok();
  }

  /// Without the column's collation, which a primary key ignores too.
  std::string matches(const tables::TargetColumn& column, const std::string& name) const override {
    if (column.declared_type == "varchar") return "encode(t." + name + ") = encode(s." + name + ")";
    return MergeDialect::matches(column, name);
  }

  bool matches_loosely(const tables::TargetColumn& column) const override { return column.declared_type != "varchar"; }

  std::string differs(const tables::TargetColumn& column, const std::string& name) const override {
    if (column.declared_type == "varchar") return "encode(t." + name + ") IS DISTINCT FROM encode(s." + name + ")";
    return "t." + name + " IS DISTINCT FROM s." + name;
  }

  /// A digest, because the groups are kept in memory.
  tables::Names row_identity(const tables::Key& columns) const override {
    tables::Names values;
    for (const auto* column : columns) values.push_back(quoted_name(column->name) + "::VARCHAR");
    return {"md5_number(to_json([" + tables::comma_separated(values) + "])::VARCHAR)"};
  }

 private:
  const MergeParts parts_;
};

}  // namespace

std::unique_ptr<tables::MergeDialect> make_merge_dialect(MergeParts parts) {
  return std::make_unique<DuckdbMerge>(std::move(parts));
}

}  // namespace flexi::connectors::duckdb
