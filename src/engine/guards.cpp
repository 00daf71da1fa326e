// SPDX-License-Identifier: Apache-2.0
#include "engine/guards.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "engine/field_edits.hpp"
#include "engine/foreign_rows.hpp"
#include "engine/kept_rows.hpp"

namespace flexi::engine {

using core::Result;
using tables::Decision;

namespace {

Result<void> refuse_hazards(std::span<const tables::Hazard> hazards, const SyncOptions& options) {
  if (hazards.empty() || options.is_forced) return core::ok();
  return core::conflict(hazards.front().problem + ". " + hazards.front().choice + " add --force");
}

/// A column that the source has lost is reported once.
Result<void> decide_columns(const ComparedTable& table, Decision& decision) {
  const auto& comparison = table.comparison;
  decision.state.columns = comparison.columns;
  const bool is_missing = comparison.new_rows > 0 && !table.run.is_partial;
  for (const auto& name : comparison.absent_columns) {
    const bool was_missing = tables::has_name(table.run.survey.state.missing, name);
    if (was_missing || is_missing) decision.state.missing.push_back(name);
    if (!was_missing && is_missing) decision.changes.missing.push_back(name);
  }
  return check_drift(decision.changes, table.options);
}

Result<void> decide_key(const ComparedTable& table, Decision& decision) {
  const auto& found = table.comparison.key_problem;
  if (!found) return core::ok();
  if (table.run.keeps_rows())
    return core::conflict(found->problem + ": " + found->choice + ", or run once without --keep and --cursor");
  decision.changes.remarks.push_back("replaced, because " + found->problem);
  return core::ok();
}

/// Two sources may have one key for different rows. Only the primary key of one table shows that a row has moved.
Result<void> refuse_moves(const ComparedTable& table) {
  const auto& run = table.run;
  const auto& key = table.comparison.changes.key;
  if (table.comparison.matched_elsewhere == 0 || table.options.is_forced) return core::ok();
  const bool reads_same_table = run.survey.state.origin_of_partitions.is_same(run.state.origin);
  if (reads_same_table && std::ranges::is_permutation(key, run.source_key, is_same_field)) return core::ok();
  return core::conflict(fmt::format("other partitions already have {} of its keys. If those are other rows, load the "
                                    "partitions into a new table with --key {},{}; if they have moved, add --force",
                                    table.comparison.matched_elsewhere, table.options.partition.column,
                                    fmt::join(key, ",")));
}

Result<void> decide_deletes(const ComparedTable& table, Decision& decision) {
  const auto& comparison = table.comparison;
  const auto& run = table.run;
  const auto unmatched = comparison.old_rows - comparison.matched_rows();
  decision.changes.deleted = run.keeps_rows() ? comparison.orphans.value_or(0) : unmatched;
  if (!table.sink.matches_rows) return core::ok();  // approve_survey() has judged all rows
  const bool keeps_rows = run.keeps_rows() && !run.source_keys;
  const auto matched = run.source_keys ? comparison.old_rows - decision.changes.deleted : comparison.matched_rows();
  const ForeignRows foreign{
      .last = run.survey.state,
      .source = run.state.origin,
      .old_rows = comparison.old_rows,
      .matched = matched,
      .updated = comparison.changes.updated - comparison.moved,
      .deleted = decision.changes.deleted,
      .has_key = !comparison.changes.key.empty(),
      .was_written = comparison.old_rows != run.survey.state.rows && !run.survey.was_interrupted,
      .reads_files = run.has_files || run.is_download,
      .collects = table.options.keeps_rows};
  // A folder knows the user's files by their names, and its count of rows lags behind a killed run.
  const bool has_users_rows = !table.sink.keeps_versions && foreign.may_have_users_rows();
  decision.had_other_rows = foreign.may_be_unmatched() || has_users_rows;
  if (table.options.is_forced) {
    decision.state.has_other_rows = keeps_rows && foreign.deleted == 0 && foreign.may_be_unmatched();
  } else {
    FLEXI_TRY(foreign.refuse_harm());
    decision.state.has_other_rows = decision.had_other_rows;
  }
  return approve_kept_rows(table, unmatched - decision.changes.deleted, decision.changes);
}

Result<void> limit_deletes(const ComparedTable& table, const tables::SyncChanges& changes) {
  const auto& comparison = table.comparison;
  return table.options.max_deletes
      .check({.old_rows = comparison.old_rows,
              .new_rows = comparison.old_rows + comparison.moved + changes.inserted - changes.deleted,
              .deleted = changes.deleted,
              .has_key = table.sink.matches_rows && !changes.key.empty() && !comparison.key_problem,
              .may_be_cut_off = (table.run.has_files || table.run.has_api_items) && !table.options.is_forced});
}

/// An updated row gets NULL in the columns that its source lacks, which another source may have filled.
Result<void> refuse_erased_values(const ComparedTable& table, const tables::SyncChanges& changes) {
  const auto& last = table.run.survey.state;
  const auto& source = table.run.state.origin;
  if (!table.sink.writes_all_columns || table.options.is_forced) return core::ok();
  const bool has_other_values = last.has_other_rows || !last.origin.is_same(source);
  if (changes.updated == 0 || changes.missing.empty() || !has_other_values) return core::ok();
  return foreign_rows_error(last, source, "erase values of " + tables::comma_separated(changes.missing));
}

Result<void> refuse_unordered_versions(const ComparedTable& table, const tables::SyncChanges& changes) {
  const auto& column = table.comparison.unordered_version;
  // An API usually shows the present rows, in whichever form its cursor has.
  if (column.empty() || !table.run.has_files || table.options.is_forced) return core::ok();
  if (changes.updated == 0 && !tables::has_name(changes.widened, column)) return core::ok();
  return core::conflict("not all values in \"" + column +
                        "\" are times or numbers, so older rows could replace newer "
                        "ones. Correct them, or add --force to let these rows win");
}

}  // namespace

Result<void> approve_survey(const TableRun& run, tables::TableSink::Traits sink, const SyncOptions& options) {
  FLEXI_TRY(refuse_hazards(run.survey.hazards, options));
  const auto& last = run.survey.state;
  const bool replaces_others = !sink.matches_rows && run.survey.exists && !last.origin.is_same(run.state.origin);
  if (!replaces_others || options.is_forced) return core::ok();
  return foreign_rows_error(last, run.state.origin, "replace them");
}

Result<void> check_drift(const tables::SyncChanges& changes, const SyncOptions& options) {
  if (!options.is_strict || changes.drift().empty()) return core::ok();
  return core::invalid_argument("the source's columns have changed (" + changes.drift() +
                                "). To follow that, run once without --strict");
}

std::optional<std::string> reason_for_full_read(const TableRun& run, const tables::Comparison& comparison) {
  // The older items may have it too. A database declares its columns before it is read.
  if (run.has_api_items && run.is_partial && !run.is_probe && !comparison.changes.added.empty())
    return "the items have a new field (" + tables::comma_separated(comparison.changes.added) + ")";
  if (!comparison.is_complete || comparison.key_problem) return std::nullopt;
  // The source may have changed that key, or may have both.
  if (comparison.has_loose_match) return "a key has another spelling than in the destination";
  if (!run.source_keys) return std::nullopt;
  const auto kept = comparison.old_rows - comparison.orphans.value_or(0);
  if (kept + comparison.moved + comparison.changes.inserted == run.source_keys->size()) return std::nullopt;
  return "the cursor has missed rows";
}

Result<Decision> decide(const ComparedTable& table) {
  Decision decision{.changes = table.comparison.changes, .state = table.run.state};
  auto& changes = decision.changes;
  changes.outdated = changes.superseded;
  changes.superseded += table.run.repeated_rows.value_or(0);
  if (!table.comparison.is_complete) return decision;
  FLEXI_TRY(decide_columns(table, decision));
  FLEXI_TRY(decide_key(table, decision));
  FLEXI_TRY(refuse_moves(table));
  FLEXI_TRY(decide_deletes(table, decision));
  FLEXI_TRY(limit_deletes(table, changes));
  FLEXI_TRY(refuse_unordered_versions(table, changes));
  FLEXI_TRY(refuse_erased_values(table, changes));
  FLEXI_TRY(refuse_hazards(table.comparison.hazards, table.options));
  if (changes.escaped_cells > 0)
    changes.remarks.push_back(std::to_string(changes.escaped_cells) + " cells escaped (escape_formulas)");
  if (table.comparison.moved > 0)
    changes.remarks.push_back(std::to_string(table.comparison.moved) +
                              " moved from other partitions, because the key lacks " + table.options.partition.column);

  auto& state = decision.state;
  state.run = table.run.survey.state.run + 1;
  state.rows = table.comparison.old_rows + table.comparison.moved + changes.inserted - changes.deleted;
  state.key = changes.key;
  FLEXI_TRY(state.numeric_key, find_numeric_key(table.run, state.key));
  table.run.complete(state);
  return decision;
}

}  // namespace flexi::engine
