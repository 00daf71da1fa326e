// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/merge_dialect.hpp"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "connectors/mysql/write/registry.hpp"
#include "connectors/mysql/write/target_table.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

/// For a table of MariaDB that has no index on the key. A hash join scans the table again for each full buffer, and the
/// levels 3 and 4 would choose it even where there is an index.
constexpr auto kAllowHashJoins = "SET join_cache_level = 8";
/// Each table of an EXISTS has an index. MariaDB would copy its keys into a table on disk, which takes three times as
/// long.
constexpr auto kLookUpExistence = "SET optimizer_switch = 'exists_to_in=off'";

constexpr auto kSelectTriggerBodies =
    "SELECT event_object_table, action_statement FROM information_schema.triggers WHERE trigger_schema = DATABASE()";
constexpr auto kSelectRoutineBodies =
    "SELECT routine_name, routine_definition FROM information_schema.routines WHERE routine_schema = DATABASE()";

/// Managed servers refuse even a temporary table without a primary key.
std::string temporary_table_with(const std::string& name, const std::string& index) {
  return "CREATE TEMPORARY TABLE " + name + " (flexiconnect_row bigint AUTO_INCREMENT PRIMARY KEY" + index +
         ") ENGINE = InnoDB ";
}

std::string staged_index(const Table& table, const tables::Names& key) {
  constexpr std::size_t kMaxCharacters = 700;
  tables::Names parts;
  for (const auto& name : key) {
    const auto& column = *table.find(name);
    const auto prefix = std::min<std::size_t>(kMaxCharacters / key.size(), 255);
    const bool is_string = column.family == Family::text || column.family == Family::bytes;
    const bool is_long =
        column.data_type.ends_with("text") || column.data_type.ends_with("blob") || column.length > prefix;
    parts.push_back(quoted_name(name) + (is_string && is_long ? "(" + std::to_string(prefix) + ")" : ""));
  }
  return parts.empty() ? "" : ", KEY (" + tables::comma_separated(parts) + ")";
}

Table key_columns_of(const Table& table, const tables::Names& key) {
  Table narrow{.name = table.name, .storage_engine = table.storage_engine, .key = key};
  for (const auto& name : key) narrow.columns.push_back(*table.find(name));
  return narrow;
}

std::string select_state_row(const std::string& table) {
  return "SELECT count(*), if(@@lower_case_table_names, lower(" + literal(table) + "), " + literal(table) +
         ") FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = " +
         literal(tables::kSyncStateTable);
}

tables::StateRow state_row_of(const drivers::mysql::Rows& found) {
  tables::StateRow row{.name = found.at(0)[1]};
  if (found.at(0)[0] == "0")
    row.creation = "CREATE TABLE IF NOT EXISTS " + row.table +
                   " (name varchar(191) PRIMARY KEY, state longtext NOT NULL) ENGINE = InnoDB COLLATE = utf8mb4_bin";
  return row;
}

class MysqlMerge final : public tables::MergeDialect {
 public:
  explicit MysqlMerge(MergeParts parts) : parts_(std::move(parts)) {}

  bool is_server() const override { return true; }
  bool can_undo_creation() const override { return false; }

  Result<std::string> server_database() override { return database_identity(session_->connection()); }

  void begin_session() override {
    session_->connection().set_bulk(true);
    state_rows_.clear();
    owners_.clear();
    temporary_tables_.clear();
    staged_indexes_.clear();
    has_join_settings_ = false;
  }

  Result<void> end_session() override {
    constexpr auto kResetJoins =
        "SET join_cache_level = DEFAULT, join_buffer_size = DEFAULT, join_buffer_space_limit = DEFAULT, "
        "optimizer_switch = DEFAULT";
    FLEXI_TRY(has_join_settings_ ? session_->defer(kResetJoins) : core::ok());
    if (temporary_tables_.empty()) return core::ok();
    return session_->defer("DROP TEMPORARY TABLE IF EXISTS " + tables::comma_separated(temporary_tables_));
  }

  Result<void> prefetch(const tables::Names& names) override {
    tables::Names queries;
    for (const auto& name : names) queries.push_back(select_state_row(name));
    FLEXI_TRY(const auto answers, session_->query_all(queries));
    for (std::size_t i = 0; i < names.size(); ++i) state_rows_[names[i]] = state_row_of(answers.at(i).rows);
    FLEXI_TRY(load_owners(names));
    return parts_.describe_tables(names);
  }

  Result<std::vector<tables::Names>> other_spellings(const tables::Names& wanted) override {
    FLEXI_TRY(const auto rows, session_->query("SELECT table_name FROM information_schema.tables WHERE table_schema = "
                                               "DATABASE() AND table_type <> 'VIEW' AND NOT @@lower_case_table_names"));
    std::map<std::string, tables::Names> by_lower_case;
    for (const auto& row : rows) by_lower_case[runtime::in_lower_case(row[0])].push_back(row[0]);
    std::vector<tables::Names> spellings;
    for (const auto& name : wanted) {
      spellings.push_back(by_lower_case[runtime::in_lower_case(name)]);
      std::erase(spellings.back(), name);
    }
    return spellings;
  }

  Result<tables::StateRow> find_state(const std::string& table) override {
    if (const auto known = state_rows_.find(table); known != state_rows_.end()) return known->second;
    FLEXI_TRY(const auto found, session_->query(select_state_row(table)));
    return state_row_of(found);
  }

  Result<std::string> mirror_owner(const std::string& table) override {
    FLEXI_TRY(owners_.contains(table) ? core::ok() : load_owners({table}));
    return owners_[table];
  }

  Result<void> begin_merge(const std::string& table, const tables::StateRow&, tables::Patience patience) override {
    FLEXI_TRY(lock_definition(*session_, table, patience != tables::Patience::limited));
    has_join_settings_ = session_->connection().is_mariadb();
    if (!has_join_settings_) return core::ok();
    FLEXI_TRY(session_->defer(kLookUpExistence));
    return session_->defer(std::string(kAllowHashJoins) +
                           ", join_buffer_size = 16777216, join_buffer_space_limit = 67108864");
  }

  Result<void> prefer_lookups(bool prefers) override {
    if (!has_join_settings_) return core::ok();
    return session_->defer(prefers ? "SET join_cache_level = 0" : kAllowHashJoins);
  }

  Result<tables::Names> trigger_texts(const tables::Names& names) override {
    FLEXI_TRY(const auto rows, session_->query(kSelectTriggerBodies));
    std::map<std::string, std::string> by_table;
    for (const auto& row : rows) by_table[runtime::in_lower_case(row[0])] += fmt::format("{};", row[1]);
    tables::Names texts;
    for (const auto& name : names) texts.push_back(by_table[runtime::in_lower_case(name)]);
    return texts;
  }

  Result<std::vector<tables::StoredProgram>> stored_programs() override {
    FLEXI_TRY(const auto answers, session_->query_all(tables::Names{kSelectTriggerBodies, kSelectRoutineBodies}));
    std::vector<tables::StoredProgram> programs;
    for (const auto& answer : answers)
      for (const auto& row : answer.rows) programs.push_back({row[0], row[1]});
    return programs;
  }

  bool may_hide_triggers() const override { return true; }

  Result<std::unique_ptr<tables::TargetTable>> open_staging(const std::string& name,
                                                            const tables::Staging& staging) override {
    FLEXI_TRY(const auto* described, parts_.find_table(name));
    auto table = *described;
    temporary_tables_.push_back(staging.name);
    staged_indexes_[staging.name] = staged_index(table, staging.key);
    if (staging.gets_only_key) table = key_columns_of(table, staging.key);
    tables::Names columns;
    for (const auto& column : table.columns) columns.push_back("t." + quoted_name(column.name));
    // The outer join makes the columns nullable.
    FLEXI_TRY(session_->run_ddl(temporary_table_with(staging.name, staged_indexes_[staging.name]) + "SELECT " +
                                tables::comma_separated(columns) + " FROM (SELECT 1) AS one LEFT JOIN " +
                                quoted_name(name) + " AS t ON false LIMIT 0"));
    table.name = staging.name;
    return make_staging_table(*session_, std::move(table), parts_.may_round);
  }

  std::string differs(const tables::TargetColumn& column, const std::string& name) const override {
    using rows::Type;
    const auto type = column.rules.type;
    const bool is_text = column.base_type.ends_with("text") || column.base_type.ends_with("char") || type == Type::json;
    if (is_text) return "NOT (CAST(t." + name + " AS BINARY) <=> CAST(s." + name + " AS BINARY))";
    return "NOT (t." + name + " <=> s." + name + ")";
  }

  /// The server groups long values by their beginning, and prints a FLOAT with only six digits.
  tables::Names row_identity(const tables::Key& columns) const override {
    tables::Names digests;
    for (const auto* column : columns) {
      const auto value = quoted_name(column->name) + (column->rules.type == rows::Type::real ? " + 0e0" : "");
      digests.push_back("ifnull(sha2(" + value + ", 256), '-')");
    }
    return {"unhex(sha2(concat(" + tables::comma_separated(digests) + "), 256))"};
  }

  std::string assignment(const std::string& name) const override { return "t." + name + " = s." + name; }

  /// An UPDATE has no hash join, so one of its tables needs an index. Adding that later would commit the transaction.
  std::string create_temporary(const std::string& name, const std::string& staged) override {
    temporary_tables_.push_back(name);
    return temporary_table_with(name, staged_indexes_[staged]);
  }
  std::string delete_from(const std::string& table) const override { return "DELETE t FROM " + table + " AS t"; }
  std::string update_from(const std::string& table, const std::string& staged,
                          const std::string& assignments) const override {
    return "UPDATE " + table + " AS t, " + staged + " AS s SET " + assignments;
  }

 private:
  Result<void> load_owners(const tables::Names& names) {
    const auto entries = load_entries(*session_, names);
    if (!entries && entries.error().kind != core::ErrorKind::permission_denied) return entries.error();
    for (std::size_t i = 0; i < names.size(); ++i)
      owners_[names[i]] = entries ? entries.value()[i].ownership.owner : "";
    return core::ok();
  }

  const MergeParts parts_;
  std::optional<WriteSession>& session_ = parts_.session;
  // Of the current session.
  std::map<std::string, tables::StateRow> state_rows_;
  std::map<std::string, std::string> owners_;
  tables::Names temporary_tables_;
  std::map<std::string, std::string> staged_indexes_;
  bool has_join_settings_ = false;
};

}  // namespace

std::unique_ptr<tables::MergeDialect> make_merge_dialect(MergeParts parts) {
  return std::make_unique<MysqlMerge>(std::move(parts));
}

}  // namespace flexi::connectors::mysql
