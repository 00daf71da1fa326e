// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/merge_dialect.hpp"

#include <utility>

#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/stored_rows.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/sync/text_times.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

const char* type_with(Affinity affinity) {
  switch (affinity) {
    case Affinity::text: return " TEXT";
    case Affinity::numeric: return " NUMERIC";
    case Affinity::real: return " REAL";
    case Affinity::none: break;
  }
  return "";
}

class SqliteMerge final : public tables::MergeDialect {
 public:
  SqliteMerge(const std::unique_ptr<Session>& session, const WriteOptions& options)
      : session_(session), options_(options) {}

  bool stores_times_as_text() const override { return true; }

  Result<tables::StateRow> find_state(const std::string& table) override {
    tables::StateRow row{.name = runtime::in_lower_case(table)};
    FLEXI_TRY(const auto found, Table::describe(*session_, row.table));
    if (!found.exists())
      row.creation = "CREATE TABLE IF NOT EXISTS " + row.table + " (name TEXT PRIMARY KEY, state TEXT)";
    return row;
  }

  Result<std::string> mirror_owner(const std::string& table) override {
    FLEXI_TRY(const auto entry, CatalogEntry::load(*session_, table));
    return entry.ownership.owner;
  }

  Result<bool> begin_unlocked() override {
    FLEXI_TRY(session_->begin_unlocked());
    return true;
  }

  Result<bool> lock_database() override { return session_->lock(); }

  Result<tables::Names> trigger_texts(const tables::Names& names) override {
    FLEXI_TRY(const auto triggers, stored_programs());
    tables::Names texts(names.size());
    for (std::size_t i = 0; i < names.size(); ++i)
      for (const auto& trigger : triggers)
        if (is_same_name(trigger.name, names[i])) texts[i] += trigger.text;
    return texts;
  }

  /// Without its head, which names its own table.
  Result<std::vector<tables::StoredProgram>> stored_programs() override {
    FLEXI_TRY(auto triggers, session_->prepare("SELECT tbl_name, substr(sql, instr(lower(sql), 'begin')) FROM "
                                               "sqlite_schema WHERE type = 'trigger'"));
    for (std::vector<tables::StoredProgram> programs;;) {
      FLEXI_TRY(const bool has_row, triggers.step());
      if (!has_row) return programs;
      programs.push_back({std::string(triggers.row()[0].bytes), std::string(triggers.row()[1].bytes)});
    }
  }

  bool can_suspend_triggers() const override { return true; }

  /// The connection ends with the transaction.
  Result<tables::Names> suspend_triggers(const std::string&, tables::TriggerMode) override {
    session_->disable_triggers();
    return tables::Names();
  }

  Result<std::unique_ptr<tables::TargetTable>> open_staging(const std::string& name,
                                                            const tables::Staging& staging) override {
    FLEXI_TRY(auto table, Table::describe(*session_, name));
    tables::Names columns;
    for (const auto& column : table.columns) {
      columns.push_back(quoted_name(column.name) + type_with(column.affinity));
      if (!column.has_default) continue;
      FLEXI_TRY(const auto clause, default_clause(name, column.name));
      columns.back() += clause;
    }
    FLEXI_TRY(session_->execute("DROP TABLE IF EXISTS temp." + staging.name + "; CREATE TEMP TABLE " + staging.name +
                                " (" + tables::comma_separated(columns) + ")"));
    FLEXI_TRY(session_->end_read());
    staging_ = {.name = staging.name};
    return make_target_table(*session_, std::move(table), options_, counts_, &staging_);
  }

  std::unique_ptr<tables::StoredRows> open_stored_rows(const std::string& name, const tables::Staging& staging,
                                                       const tables::SyncSurvey&) override {
    auto table = Table::describe(*session_, name);
    if (!table) return nullptr;
    return make_stored_rows(*session_, std::move(table).value(), staging, options_);
  }

  tables::LoadOutcome end_load() override {
    const bool is_outdated = std::exchange(staging_, {}).is_outdated;
    return is_outdated ? tables::LoadOutcome::stage_again : tables::LoadOutcome::complete;
  }

  Result<void> index_staging(const tables::Staging& staging) override {
    return session_->execute("CREATE INDEX " + staging.name + "_key ON " + staging.name + " (" +
                             quoted_names(staging.key) + "); ANALYZE temp." + staging.name);
  }

  /// In both collations, so that either table's index serves.
  std::string matches(const tables::TargetColumn& column, const std::string& name) const override {
    const auto equal = MergeDialect::matches(column, name);
    return equal + " AND " + equal + " COLLATE BINARY";
  }

  bool matches_loosely(const tables::TargetColumn&) const override { return false; }

  std::string differs(const tables::TargetColumn& column, const std::string& name) const override {
    const auto other_value = "t." + name + " IS NOT s." + name + " COLLATE BINARY";
    return column.keeps_value_types ? other_value + " OR typeof(t." + name + ") <> typeof(s." + name + ")"
                                    : other_value;
  }

  tables::Names row_identity(const tables::Key& columns) const override {
    tables::Names values;
    for (const auto* column : columns) {
      const auto name = quoted_name(column->name);
      values.push_back(column->keeps_value_types ? "quote(" + name + ") || hex(" + name + ")"
                                                 : name + " COLLATE BINARY");
    }
    return values;
  }

  std::string is_newer(const tables::TargetColumn& column, const std::string& name) const override {
    if (!rows::holds_dates(column.rules.type)) return MergeDialect::is_newer(column, name);
    return tables::is_later_text_time("t." + name, "s." + name);
  }

 private:
  /// The catalog drops the parentheses of an expression, but a name that is meant as a text must have none.
  Result<std::string> default_clause(const std::string& table, const std::string& column) const {
    FLEXI_TRY(const auto found, session_->texts("SELECT dflt_value FROM pragma_table_xinfo(?1) WHERE name = ?2",
                                                {text_value(table), text_value(column)}));
    const auto& sql = found.at(0);
    const bool is_word = sql.starts_with('"') || sql.find_first_of(" ()+-*/|") == sql.npos;
    return is_word ? " DEFAULT " + sql : " DEFAULT (" + sql + ")";
  }

  const std::unique_ptr<Session>& session_;
  const WriteOptions& options_;
  tables::TableStore::Counts counts_;
  StagingTable staging_;
};

}  // namespace

std::unique_ptr<tables::MergeDialect> make_merge_dialect(const std::unique_ptr<Session>& session,
                                                         const WriteOptions& options) {
  return std::make_unique<SqliteMerge>(session, options);
}

}  // namespace flexi::connectors::sqlite
