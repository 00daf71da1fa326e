// SPDX-License-Identifier: Apache-2.0
// `create=yes` for mirrors. A column or key is changed only if the source's has changed, and a flow that does not own
// its table only adds columns. Recovery: each step commits by itself, and can be repeated.

#include <algorithm>
#include <utility>

#include "connectors/mysql/write/applier.hpp"
#include "connectors/mysql/write/column_types.hpp"
#include "connectors/mysql/write/registry.hpp"
#include "tables/column_renames.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

class MirrorMigration {
 public:
  MirrorMigration(WriteSession& session, const WriteOptions& options, const tables::Schema& source)
      : session_(session), options_(options), source_(source) {}

  Result<void> run(const std::string& name, bool is_snapshot, std::string_view action,
                   const drivers::changes::DivergenceDetector& divergence) {
    FLEXI_TRY(lock_definition(session_, name));
    FLEXI_TRY(table_, session_.describe(name));
    const bool exists = !table_.columns.empty();
    if (!exists && !is_snapshot)
      return core::unavailable(
          drivers::changes::with_restart_advice("it is missing, and only a snapshot can create it with all its rows:"));
    FLEXI_TRY(entry_, exists ? RegistryEntry::load(session_, name) : RegistryEntry());
    const auto flow = tables::owner_name(action, source_);
    FLEXI_TRY(const bool is_cleared, is_snapshot ? claim(flow) : false);
    const bool is_same_source = tables::owner_name(action, entry_.definition) == flow;
    const bool leads = entry_.ownership.owner == flow || is_same_source || entry_.definition.columns.empty();
    FLEXI_TRY(is_same_source ? follow_renames(is_cleared) : core::ok());
    FLEXI_TRY(const auto types, ColumnTypes::of(session_));
    const auto list = clauses(types, leads ? entry_.definition : tables::Schema());
    FLEXI_TRY(list.empty() ? core::ok() : session_.run_ddl(table_statement(table_, list)));
    for (const auto& column : entry_.definition.columns)
      if (is_same_source && column.number != -1 && !source_.find(column.name) && table_.find(column.name))
        divergence.note_dropped_column(name, column.name);
    for (const auto& column : source_.columns)
      if (!column.generated.empty() && !table_.find_similar(column.name))
        divergence.note_omitted_column(name, column.name);
    if (leads) {
      // So that dropped ones are also remembered for a source without numbers.
      for (auto& column : entry_.definition.columns) column.number = -1;
      entry_.definition = tables::with_dropped_columns(source_, entry_.definition);
    }
    return entry_.save(session_, name);
  }

 private:
  /// @return whether the table is empty afterwards
  Result<bool> claim(const std::string& flow) {
    auto& ownership = entry_.ownership;
    const auto truncate = "TRUNCATE " + quoted_name(table_.name);
    FLEXI_TRY(const bool is_filled, table_.columns.empty() ? false : session_.has_rows(table_.name));
    if (is_filled && source_.key.empty() && options_.clear.never_clears() &&
        (ownership.owner == flow || ownership.other_writer == flow))
      return core::unavailable("it has no key, so a new snapshot would repeat its rows. To fix it: " + truncate);
    FLEXI_TRY(const bool clears, tables::claim_table("it", flow, !is_filled, options_.clear, ownership));
    // Replaces the entry of a table that was dropped.
    FLEXI_TRY(table_.columns.empty() ? entry_.save(session_, table_.name) : core::ok());
    FLEXI_TRY(clears ? session_.run_ddl(truncate) : core::ok());
    return clears || !is_filled;
  }

  Result<void> follow_renames(bool is_cleared) {
    tables::Schema names;
    for (const auto& column : table_.columns) names.columns.push_back({.name = column.name});
    const bool has_run = !entry_.renaming_from.empty() && entry_.renaming_from != names.str();
    FLEXI_TRY(const auto earlier_names, has_run ? tables::Schema::parse(entry_.renaming_from) : names);
    Table earlier;
    for (const auto& column : earlier_names.columns) earlier.columns.push_back({.name = column.name});
    auto renamed = entry_.definition;
    std::vector<std::string> list;
    for (const auto& [from, to] : tables::plan_renames(renamed, source_, is_cleared, [&earlier](std::string_view name) {
           return earlier.find(name) != nullptr;
         }))
      list.push_back("RENAME COLUMN " + quoted_name(from) + " TO " + quoted_name(to));
    if (list.empty() && entry_.renaming_from.empty()) return core::ok();
    if (!has_run && !list.empty()) {
      entry_.renaming_from = names.str();
      FLEXI_TRY(entry_.save(session_, table_.name));
      if (auto altered = session_.run_ddl(table_statement(table_, list)); !altered) {
        entry_.renaming_from.clear();
        // Fails exactly if the connection is lost, when the outcome is unknown.
        (void)entry_.save(session_, table_.name);
        return altered;
      }
      FLEXI_TRY(table_, session_.describe(table_.name));
    }
    entry_.definition = std::move(renamed);
    entry_.renaming_from.clear();
    return entry_.save(session_, table_.name);
  }

  std::vector<std::string> clauses(const ColumnTypes& types, const tables::Schema& before) const {
    std::vector<std::string> list;
    for (const auto& column : source_.columns) {
      if (!column.generated.empty() && std::ranges::count(source_.key, column.name) == 0) continue;
      const auto wanted = types.definition(column, source_.engine, source_.key);
      const auto* existing = table_.find_similar(column.name);
      const auto* former = before.find(column.name);
      if (!existing || (existing->name != column.name && source_.find(existing->name))) list.push_back("ADD " + wanted);
      else if (former && !existing->is_generated &&
               (former->number < 0 || types.definition(*former, before.engine, before.key) != wanted))
        list.push_back("CHANGE " + quoted_name(existing->name) + " " + wanted +
                       (existing->is_auto_increment ? " AUTO_INCREMENT" : ""));
    }
    if (const auto& document = options_.document;
        !document.empty() && !table_.find(document) && !source_.find(document))
      list.push_back("ADD " + quoted_name(document) + " json");
    // A key column may have been dropped and renamed aside, and its name used again.
    const bool has_lost_key =
        std::ranges::any_of(source_.key, [this](auto& name) { return !table_.find_similar(name); });
    const bool has_new_key =
        !before.columns.empty() && (before.key != source_.key || has_lost_key) && table_.key != source_.key;
    if (!table_.columns.empty() && !has_new_key) return list;
    if (std::ranges::count(table_.unique_keys, "PRIMARY", &UniqueKey::name) > 0) list.emplace_back("DROP PRIMARY KEY");
    for (const auto& column : table_.schema().columns)
      if (std::ranges::count(table_.key, column.name) > 0 && !source_.find(column.name))
        list.push_back("MODIFY " + types.definition(column, kEngine, {}));
    if (!source_.key.empty()) list.push_back("ADD PRIMARY KEY (" + quoted_names(source_.key) + ")");
    return list;
  }

  WriteSession& session_;
  const WriteOptions& options_;
  const tables::Schema& source_;
  Table table_;
  RegistryEntry entry_;
};

}  // namespace

Result<void> fit_table_to_source(WriteSession& session, const WriteOptions& options, const std::string& name,
                                 const tables::ControlEvent& event, std::string_view action,
                                 const drivers::changes::DivergenceDetector& divergence) {
  return MirrorMigration(session, options, event.definition)
      .run(name, event.kind == tables::ControlEvent::Kind::snapshot, action, divergence);
}

}  // namespace flexi::connectors::mysql
