// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/surveyor.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "tables/shared_owner.hpp"
#include "tables/write/options.hpp"
#include "tables/write/seals.hpp"

namespace flexi::tables {

using core::Result;

namespace {

constexpr std::int64_t kMaxCountedRows = 2'000;

Result<void> check_mirror_owner(const std::string& owner, SyncSurvey& survey) {
  if (owner.empty()) return core::ok();
  if (!is_shared_owner(owner))
    return core::conflict("a mirror writes this table. Name another table or schema; if that mirror has ended "
                          "permanently, delete the table's row from flexiconnect_tables");
  if (survey.state.run == 0)
    survey.hazards.push_back({"`mirror --once` has written this table, perhaps with masks", "To take it over,"});
  return core::ok();
}

/// Of a table that was large, it only matters whether it has been emptied.
std::int64_t counting_limit(const SyncSurvey& survey) {
  return survey.state.rows > kMaxCountedRows ? 1 : kMaxCountedRows + 1;
}

class Surveyor {
 public:
  Surveyor(MergeSession& session, Seals seals, const Names& written, const Partition& partition,
           const core::Diagnostics& diagnostics)
      : session_(session), seals_(std::move(seals)), written_(written), partition_(partition),
        diagnostics_(diagnostics) {}

  /// A table whose state cannot be found gets its error from describe().
  Result<void> load_states(const Names& tables) {
    std::map<std::string, Names> names_by_home;
    for (const auto& table : tables) {
      auto row = session_.dialect.find_state(table);
      if (row && row.value().creation.empty()) {
        auto& names = names_by_home[row.value().table];
        names.push_back(row.value().name);
        if (partition_.is_set()) names.push_back(partition_.state_name(row.value().name));
      }
      state_rows_.emplace(table, std::move(row));
    }
    for (const auto& [home, names] : names_by_home) {
      FLEXI_TRY(state_texts_[home], session_.load_state_texts(home, names));
    }
    return core::ok();
  }

  Result<SurveyedTable> describe(ReplaceableTable& table) {
    const auto& name = table.write_options().table;
    FLEXI_TRY(session_.replacing.use_table_of(table.table_store()));
    FLEXI_TRY(seals_.check_table(name));
    FLEXI_TRY(const auto definition, session_.store.describe(name));
    FLEXI_TRY(session_.store.check_privileges(nullptr, {}));
    FLEXI_TRY(const auto row, Result<StateRow>(state_rows_.at(name)));
    SyncSurvey survey{.exists = definition.exists(), .partition = partition_, .definition = definition};
    FLEXI_TRY(survey.state, state_named(row, row.name));
    if (!survey.exists && !table.write_options().create) return session_.store.missing_table(name);
    if (!survey.exists) return within_partition(name, {std::move(survey), row});
    FLEXI_TRY(const auto owner, session_.dialect.mirror_owner(name));
    FLEXI_TRY(check_mirror_owner(owner, survey));
    FLEXI_TRY(row.creation.empty() ? core::ok() : check_new_state_table(row));
    FLEXI_TRY(survey.primary_key, session_.dialect.primary_key(definition));
    for (const auto& column : definition.columns) survey.columns.push_back(column.name);
    FLEXI_TRY(survey.condition, session_.dialect.own_rows(name, written_));
    return within_partition(name, {std::move(survey), row});
  }

  /// @param survey stays where it is until count_rows()
  void request_count(const std::string& table, SyncSurvey& survey) {
    const auto rows = session_.surveyed_rows(table, survey);
    const auto limit = std::to_string(counting_limit(survey));
    counts_.push_back("(SELECT count(*) FROM (SELECT 1 AS one FROM " + rows + " LIMIT " + limit + ") AS head)");
    uncounted_.push_back(&survey);
  }

  Result<void> count_rows() {
    constexpr std::ptrdiff_t kTablesPerQuery = 50;
    for (std::ptrdiff_t first = 0; first < std::ssize(counts_); first += kTablesPerQuery) {
      const auto end = std::min(first + kTablesPerQuery, std::ssize(counts_));
      FLEXI_TRY(session_.dialect.allow_long_query());
      FLEXI_TRY(const auto counts, session_.numbers({counts_.begin() + first, counts_.begin() + end}));
      for (auto next = uncounted_.begin() + first; const auto count : counts) {
        auto& survey = **next++;
        survey.is_counted = count < counting_limit(survey);
        survey.rows = survey.is_counted ? count : std::max(count, survey.state.rows);
      }
    }
    return core::ok();
  }

 private:
  Result<SyncState> state_named(const StateRow& row, const std::string& name) {
    const auto& texts = state_texts_[row.table];
    if (!texts.contains(name)) return SyncState();
    return SyncState::parse(texts.at(name));
  }

  Result<SurveyedTable> within_partition(const std::string& name, SurveyedTable table) {
    if (!partition_.is_set()) return table;
    PartitionStates states{.partition = partition_, .table = table.survey.state};
    FLEXI_TRY(states.own, state_named(table.state_row, partition_.state_name(table.state_row.name)));
    std::int64_t rows = 0;
    if (table.survey.exists && !states.is_current()) {
      FLEXI_TRY(session_.dialect.allow_long_query());
      FLEXI_TRY(rows, session_.count(session_.surveyed_rows(name, table.survey)));
    }
    table.survey.state = states.surveyed(rows);
    return table;
  }

  Result<void> check_new_state_table(const StateRow& row) {
    if (!new_state_tables_.contains(row.table))
      new_state_tables_.emplace(row.table, session_.dialect.check_new_state_table(row, written_, diagnostics_));
    return new_state_tables_.at(row.table);
  }

  MergeSession& session_;
  Seals seals_;
  const Names& written_;
  const Partition& partition_;
  const core::Diagnostics& diagnostics_;
  std::map<std::string, Result<StateRow>> state_rows_;  ///< by table
  // By StateRow::table.
  std::map<std::string, std::map<std::string, std::string>> state_texts_;
  std::map<std::string, Result<void>> new_state_tables_;
  Names counts_;
  std::vector<SyncSurvey*> uncounted_;  ///< one for each of those
};

}  // namespace

Result<std::vector<Result<SurveyedTable>>>
survey_tables(MergeSession& session, std::span<ReplaceableTable* const> tables, const Names& written,
              const Partition& partition, const core::Diagnostics& diagnostics) {
  Names names;
  for (const auto* table : tables) names.push_back(table->write_options().table);
  FLEXI_TRY(session.dialect.prefetch(names));
  FLEXI_TRY(auto seals, Seals::load(session.store));
  Surveyor surveyor(session, std::move(seals), written, partition, diagnostics);
  FLEXI_TRY(surveyor.load_states(names));
  std::vector<Result<SurveyedTable>> surveyed;
  surveyed.reserve(tables.size());
  for (auto* table : tables) {
    auto& own = surveyed.emplace_back(surveyor.describe(*table));
    if (own && own.value().survey.exists) surveyor.request_count(table->write_options().table, own.value().survey);
  }
  FLEXI_TRY(surveyor.count_rows());
  return surveyed;
}

}  // namespace flexi::tables
