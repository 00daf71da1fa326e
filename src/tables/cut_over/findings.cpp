// SPDX-License-Identifier: Apache-2.0
#include "tables/cut_over/findings.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "runtime/config/typed_values.hpp"
#include "tables/cut_over/kept_keys.hpp"
#include "tables/cut_over/missing_rules.hpp"
#include "tables/cut_over/sequence_check.hpp"
#include "tables/cut_over/shifted_times.hpp"
#include "tables/cut_over/trigger_columns.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::tables {

using core::Result;

namespace {

Result<MovedTables> finished_tables(const MovedTables& moved) {
  FLEXI_TRY(const auto unfinished, moved.mirror.catalog().unfinished_tables(moved.mirror.tables));
  MovedTables finished{.source = {moved.source.database},
                       .mirror = {moved.mirror.database},
                       .selection = moved.selection};
  for (std::size_t i = 0; i < moved.size(); ++i) {
    if (std::ranges::count(unfinished, moved.mirror.name(i)) > 0) continue;
    finished.source.tables.push_back(moved.source.tables[i]);
    finished.mirror.tables.push_back(moved.mirror.tables[i]);
  }
  return finished;
}

Result<void> find_wrong_sequences(const MovedTables& moved, MirrorState state, Findings& findings) {
  FLEXI_TRY(const auto sequences, SequenceCheck::of(moved));
  for (const auto& finding : sequences.findings) {
    const auto is_its_repair = [&finding](const std::string& sql) { return finding.remedy.ends_with(sql); };
    if (state == MirrorState::ended || std::ranges::none_of(sequences.repairs, is_its_repair))
      findings.push_back(finding);
  }
  return core::ok();
}

Result<void> find_missing_rules(const MovedTables& moved, MirrorState state, Findings& findings) {
  FLEXI_TRY(const auto own, moved.names_with_own_definitions());
  FLEXI_TRY(const auto originals, moved.source.catalog().with_rules(moved.source.tables));
  FLEXI_TRY(auto mirrors, moved.mirror.catalog().with_rules(moved.mirror.tables));
  if (state == MirrorState::running) {
    FLEXI_TRY(moved.mirror.catalog().add_suspended_rules(mirrors));
  }
  for (std::size_t i = 0; i < moved.size(); ++i) {
    const auto missing = MissingRules::of(originals[i], mirrors[i]);
    const auto subject = moved.mirror.name(i) + " lacks the source's ";
    if (!missing.constraints.empty())
      findings.push_back({"constraint-missing"_code, subject + listed(missing.constraints)});
    if (!missing.others.empty() && !own.contains(moved.source.name(i)))
      findings.push_back({"definition-incomplete"_code, subject + listed(missing.others)});
  }
  if (state == MirrorState::running) return core::ok();
  FLEXI_TRY(const auto suspended, moved.mirror.catalog().suspended_objects(moved.mirror.tables));
  if (!suspended.empty())
    findings.push_back({"constraint-missing"_code, "the mirror has not restored " + listed(suspended),
                        "--drain and --cut-over restore them, if the rows allow that"});
  return core::ok();
}

Result<void> find_kept_keys(const MovedTables& moved, MirrorState state, Findings& findings) {
  FLEXI_TRY(const auto keys, KeptKey::all_of(moved));
  for (const auto& key : keys) {
    if (state == MirrorState::running && !key.removal.empty()) continue;
    findings.push_back({"foreign-key-kept"_code,
                        "the source no longer has the table " + key.table + ", whose foreign key still restricts " +
                            key.parent,
                        key.removal.empty() ? "drop that table" : "Drop that table, or run: " + key.removal});
  }
  return core::ok();
}

/// SQLite's columns have only the name of a type.
bool is_declared_as_time(const Column& column) {
  constexpr std::array kTypes{Type::date, Type::time, Type::timestamp, Type::timestamptz};
  const auto name = runtime::in_lower_case(column.native_type);
  const auto tokens = ddl_tokens(name);
  return std::ranges::count(kTypes, column.type) > 0 || DdlCursor(tokens).is("date time datetime timestamp");
}

void find_dates_as_text(const MovedTables& moved, Findings& findings) {
  if (!moved.mirror.catalog().has_date_types()) return;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < moved.size(); ++i)
    for (const auto& column : moved.source.tables[i].columns) {
      const auto* own = find_in_any_case(moved.mirror.tables[i], column.name);
      if (own && own->type == Type::text && !column.is_array && is_declared_as_time(column))
        names.push_back(moved.mirror.name(i) + "." + own->name);
    }
  if (names.empty()) return;
  findings.push_back({"date-as-text"_code, "these dates or times are text in the mirror: " + listed(names),
                      "correct the source's invalid values, or give durations a --cast to interval, and copy those "
                      "tables again with --snapshot TABLE"});
}

Result<void> find_empty_twins(const MovedTables& moved, const std::set<std::string>& adopted, Findings& findings) {
  std::set<std::string> mirrors;
  for (std::size_t i = 0; i < moved.size(); ++i) mirrors.insert(moved.mirror.name(i));
  std::vector<std::string> twins;
  for (std::size_t i = 0; i < moved.size(); ++i) {
    if (adopted.contains(moved.source.name(i))) continue;
    FLEXI_TRY(auto names, moved.mirror.catalog().empty_namesakes(moved.mirror.tables[i]));
    std::erase_if(names, [&mirrors](auto& name) { return mirrors.contains(name); });
    if (names.empty()) continue;
    const auto on_row = [&](std::string_view) {
      twins.insert(twins.end(), names.begin(), names.end());
      return false;
    };
    FLEXI_TRY(moved.mirror.database.read_first(moved.mirror.tables[i], 1, on_row));
  }
  if (twins.empty()) return core::ok();
  findings.push_back({"table-left-empty"_code,
                      "these tables are empty, while the mirror has filled others of the same names: " + listed(twins),
                      "if the application uses them, name their schema with --schema"});
  return core::ok();
}

}  // namespace

Result<Findings> find_obstacles(const MovedTables& moved, MirrorState state) {
  if (moved.size() == 0) return Findings();
  FLEXI_TRY(const auto adopted, moved.adopted_names());
  FLEXI_TRY(const auto finished, state == MirrorState::running ? finished_tables(moved) : Result<MovedTables>(moved));
  Findings findings;
  if (finished.size() > 0) {
    FLEXI_TRY(find_wrong_sequences(finished, state, findings));
    FLEXI_TRY(find_missing_rules(finished, state, findings));
  }
  find_dates_as_text(moved, findings);
  FLEXI_TRY(find_shifted_times(moved, findings));
  FLEXI_TRY(find_empty_twins(moved, adopted, findings));
  FLEXI_TRY(find_unfilled_columns(moved, findings));
  FLEXI_TRY(find_kept_keys(moved, state, findings));
  return findings;
}

}  // namespace flexi::tables
