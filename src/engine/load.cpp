// SPDX-License-Identifier: Apache-2.0
#include "engine/load.hpp"

#include <algorithm>
#include <utility>

#include "core/error_codes.hpp"
#include "engine/field_edits.hpp"
#include "engine/guards.hpp"
#include "engine/superseded_rows.hpp"
#include "engine/sync_key.hpp"

namespace flexi::engine {

using core::Result;
using tables::Decision;
using tables::SinkTransaction;
using tables::TableContent;

namespace {

/// @param table its position in the group
using Decide = std::function<Result<Decision>(SinkTransaction&, std::size_t table)>;

class Load {
 public:
  Load(const LoadTask& task, SinkTransaction& transaction, Decide decide)
      : task_(task), transaction_(transaction), decide_(std::move(decide)) {}

  Result<std::vector<tables::SyncChanges>> run(bool is_dry_run) {
    if (auto done = attempt_until_done(is_dry_run); !done) return transaction_.abandon(std::move(done).error());
    transaction_.end();
    std::vector<tables::SyncChanges> changes;
    for (auto& decision : decisions_) changes.push_back(std::move(decision.changes));
    return changes;
  }

 private:
  using Outcome = SinkTransaction::Outcome;

  Result<void> attempt_until_done(bool is_trial) {
    constexpr int kMaxAttempts = 10;
    for (int number = 0; number < kMaxAttempts; ++number) {
      FLEXI_TRY(const auto outcome, attempt(is_trial));
      if (outcome == Outcome::done) return core::ok();
      FLEXI_TRY(task_.may_continue());
      FLEXI_TRY(outcome == Outcome::rehearse ? attempt_until_done(/*is_trial=*/true) : core::ok());
    }
    return core::unavailable(task_.sink.name_of(task_.group.front()) + ": the table keeps changing");
  }

  Result<Outcome> attempt(bool is_trial) {
    FLEXI_TRY(const auto staged, transaction_.stage(is_trial));
    if (staged != Outcome::done) return staged;
    FLEXI_TRY(const auto compared, transaction_.compare());
    if (compared != Outcome::done) return compared;
    decisions_.clear();
    for (std::size_t table = 0; table < task_.group.size(); ++table) {
      FLEXI_TRY(decisions_.emplace_back(), decide_(transaction_, table));
    }
    FLEXI_TRY(task_.may_continue());
    if (is_trial) return Outcome::done;
    return transaction_.publish(decisions_);
  }

  const LoadTask& task_;
  SinkTransaction& transaction_;
  const Decide decide_;
  std::vector<Decision> decisions_;
};

template <class Value>
Result<Value> about_table(const LoadTask& task, std::size_t table, Result<Value> result) {
  if (!result) result.error().message.insert(0, task.sink.name_of(task.group[table]) + ": ");
  return result;
}

Result<TableContent> content_of(const TableRun& run, tables::TableSink::Traits sink, const SyncOptions& options) {
  FLEXI_TRY(approve_survey(run, sink, options));
  TableContent content{.rows = run.rows,
                       .mode = run.keeps_rows() ? tables::LoadMode::keep : tables::LoadMode::merge,
                       .survey = run.survey,
                       .is_partial = run.is_partial,
                       .is_probe = run.is_probe,
                       .parent_key = run.parent_key,
                       .source_keys = run.source_keys,
                       .stamp_field = options.stamp_field,
                       .version_field = run.version_field};
  const auto& last = run.survey.state;
  const bool continues = last.origin.is_same(run.state.origin) || (options.is_forced && !run.keeps_rows());
  const bool is_new_partition = options.partition.is_set() && run.survey.rows == 0;
  if (continues || is_new_partition) content.own_columns = last.columns;
  if (sink.matches_rows) {
    FLEXI_TRY(content.key, choose_key(run, content.own_columns, sink, options));
  }
  if (std::ranges::is_permutation(content.key, last.key, is_same_field)) content.filtered_keys = run.filtered_keys;
  content.has_unique_numbers = run.has_unique_numbers && std::ranges::is_permutation(content.key, run.source_key);
  return content;
}

Result<void> remove_repeated_rows(TableRun& run, const TableContent& content, tables::TableSink::Traits sink,
                                  const SyncOptions& options) {
  const auto key = sink.matches_rows ? content.key : run.key.value_or(Names());
  if (run.repeated_rows || key.empty() || content.has_unique_numbers) return core::ok();
  FLEXI_TRY(run.rows->wait());
  const Precedence precedence{.key = key,
                              .version_field = run.version_field,
                              .later_wins = options.keeps_rows || !run.version_field.empty(),
                              .keeps_versions = sink.keeps_versions,
                              .keeps_conflicts = !sink.matches_rows || sink.keeps_versions,
                              .is_primary_key = std::ranges::is_permutation(key, run.survey.primary_key)};
  FLEXI_TRY(run.repeated_rows, remove_superseded_rows(*run.rows, precedence));
  return core::ok();
}

std::int64_t count_removed_rows(std::span<const TableRun> runs) {
  std::int64_t count = 0;
  for (const auto& run : runs) count += run.repeated_rows.value_or(0);
  return count;
}

Result<std::vector<tables::SyncChanges>> merge_contents(const LoadTask& task, std::span<TableRun> runs,
                                                        std::span<const TableContent> contents,
                                                        const SyncOptions& options) {
  const tables::LoadContext context{
      .may_continue = task.may_continue,
      .approve_columns = [&options](auto& changes) { return check_drift(changes, options); },
      .diagnostics = task.diagnostics};
  FLEXI_TRY(const auto transaction, task.sink.begin(task.group, contents, context));
  const auto decide_table = [&](SinkTransaction& staged, std::size_t table) -> Result<Decision> {
    auto& run = runs[table];
    const auto& comparison = staged.comparison(table);
    if (const auto reason = reason_for_full_read(run, comparison))
      return core::with_code(kPositionLost, core::conflict(*reason));
    const auto count_respelled = std::bind_front(&SinkTransaction::count_respelled_keys, &staged, table);
    auto decision = about_table(task, table, decide({run, comparison, task.sink.traits(), options, count_respelled}));
    run.matched_rows = comparison.matched_rows();
    if (decision) run.changes = decision.value().changes;
    return decision;
  };
  return Load(task, *transaction, decide_table).run(options.is_dry_run);
}

}  // namespace

Result<std::vector<tables::SyncChanges>> merge_tables(const LoadTask& task, std::span<TableRun> runs,
                                                      const SyncOptions& options) {
  const auto sink = task.sink.traits();
  std::vector<TableContent> contents;
  const auto remove_repeats = [&](std::size_t table) {
    return about_table(task, table, remove_repeated_rows(runs[table], contents[table], sink, options));
  };
  for (std::size_t table = 0; table < runs.size(); ++table) {
    const auto& run = runs[table];
    FLEXI_TRY(contents.emplace_back(), about_table(task, table, content_of(run, sink, options)));
    // Sorting the keys delays the load, so it usually waits until the sink has met a key twice.
    const bool expects_repeats = options.keeps_rows || !run.version_field.empty() || !sink.matches_rows;
    FLEXI_TRY(run.has_files && (expects_repeats || options.is_dry_run) ? remove_repeats(table) : core::ok());
  }
  auto changes = merge_contents(task, runs, contents, options);
  if (changes || changes.error().code != tables::kRepeatedKey) return changes;
  const auto removed_before = count_removed_rows(runs);
  for (std::size_t table = 0; table < runs.size(); ++table) {
    FLEXI_TRY(remove_repeats(table));
  }
  if (count_removed_rows(runs) > removed_before) changes = merge_contents(task, runs, contents, options);
  if (!changes && changes.error().code == tables::kRepeatedKey && sink.matches_rows && !sink.keeps_versions)
    changes.error().message +=
        ". The source spells those keys differently. If they differ in case, accents or trailing "
        "spaces, give the destination's key a binary collation";
  return changes;
}

Result<std::vector<tables::SyncChanges>> replace_tables(const LoadTask& task, std::span<rows::RowSpool* const> rows) {
  std::vector<TableContent> contents;
  for (auto* own : rows) contents.push_back({.rows = own, .mode = tables::LoadMode::replace});
  const tables::LoadContext context{.may_continue = task.may_continue, .diagnostics = task.diagnostics};
  FLEXI_TRY(const auto transaction, task.sink.begin(task.group, contents, context));
  const auto accept = [](SinkTransaction& staged, std::size_t table) -> Result<Decision> {
    return Decision{.changes = staged.comparison(table).changes};
  };
  return Load(task, *transaction, accept).run(/*is_dry_run=*/false);
}

}  // namespace flexi::engine
