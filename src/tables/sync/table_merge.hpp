// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tables/sync/row_search.hpp"
#include "tables/sync/staged_key.hpp"
#include "tables/sync/table_diff.hpp"
#include "tables/sync/unchanged_rows.hpp"
#include "tables/table_sink.hpp"
#include "tables/write/fit_to_rows.hpp"

namespace flexi::tables {

class RowLoader;
class UnmatchedRows;

/// Why an attempt has ended early, although nothing is wrong.
enum class Retry {
  none,
  fit_first,   ///< a row may not fit the table
  stage_all,   ///< it should have staged every row, for example to explain a refused key
  rehearse,    ///< it was about to alter a table, where no rollback would undo that
  wait,        ///< the source is slow, and should keep no transaction open
  search,      ///< its RowSearch needs another attempt
  widen,       ///< the store widens a column before the next transaction
  lock_first,  ///< it has compared without the lock, and that comparison cannot be published
};

/// How a transaction goes about its tables. The first assumes the usual case, and its Retry says what else to try.
struct MergeAttempt {
  bool fits_first = false;   ///< otherwise rows are checked against the columns while they are loaded
  bool commits_ddl = false;  ///< no rollback undoes what it does to the table's columns
  bool stages_all = false;   ///< otherwise not unchanged rows, nor those of a table that keeps none of its own
  bool is_trial = false;     ///< it changes nothing
  bool is_rehearsed = false;
  bool locks_first = false;     ///< otherwise other writers are kept out only once a row is known to change
  bool is_repeated = false;     ///< an earlier one has ended with a Retry
  bool waits_for_rows = false;  ///< otherwise they may be loaded while the source is being read
};

/// One table's part in one attempt. The methods are its phases, in order.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class TableMerge {
 public:
  struct Task {
    ReplaceableTable& table;
    const TableContent& content;
    Comparison& comparison;  ///< what an earlier attempt has committed stays in its changes
    RowSearch& search;
    Retry& retry;  ///< is set by a phase that fails only to end the attempt
    std::size_t index;
    const std::vector<Reference>& references;  ///< of all tables
    const StateRow& state_row;
    TableTriggers triggers;
  };

  TableMerge(MergeSession& session, const Task& task, const MergeAttempt& attempt, const LoadContext& context);

  core::Result<void> lock();
  core::Result<void> fit();
  core::Result<void> load();
  core::Result<void> compare();
  /// After compare(), if the table has a key and was staged.
  StagedKey staged_key() const;
  /// @param decision outlives the later phases
  void follow(const Decision& decision) { decision_ = &decision; }
  /// If any table of the transaction changes.
  core::Result<void> prepare_triggers();
  /// First, so that their unique values are free for other rows.
  core::Result<void> delete_unreferenced();
  core::Result<void> write();
  core::Result<void> delete_remaining();
  core::Result<void> finish();
  /// After the commit, with a connection of its own.
  void recover_types();

 private:
  std::string sql_name() const { return session_.store.names_of(options_.table).sql; }
  const Partition& partition() const { return content_.survey.partition; }
  std::string is_in_partition() const { return session_.condition_of(partition(), table_); }
  std::string is_own() const { return both_conditions(content_.survey.condition, is_in_partition()); }
  std::string own_rows() const { return own_rows_of(sql_name(), is_own()); }
  StateRow partition_row() const;
  /// Null: there is no such field or column.
  const TargetColumn* column_of(const std::string& field) const;
  static std::string staging_name(std::size_t index) { return "flexiconnect_staged_" + std::to_string(index); }
  Staging staging() const;
  Staging key_staging() const { return {.name = staging().name + "_keys", .key = changes_.key, .gets_only_key = true}; }
  bool deletes_rows() const { return content_.mode == LoadMode::merge; }
  /// A run by a cursor does not count a large table.
  bool counts_rows() const { return !content_.is_partial || content_.survey.is_counted || content_.source_keys; }
  bool has_primary_key() const;
  bool looks_up_rows() const;

  core::Error again(Retry retry);
  core::Result<void> alter();
  core::Result<bool> approve(const ColumnChanges& planned);
  core::Result<void> save_made_text(const Names& columns);
  core::Result<void> find_key();
  core::Result<void> lock_database();
  core::Result<void> lock_rows();
  /// None: it has not been compared, because it probably changes or is locked anyway.
  core::Result<std::optional<bool>> is_equal_without_lock();
  core::Result<void> count_old_rows();
  TableDiff::Tables diff_tables(bool matches_rows);
  void choose_columns();
  const TargetColumn* choose_version();
  core::Result<void> find_key_problem();
  core::Result<bool> can_update_at_once(const TableDiff::Tables& tables);
  core::Result<void> count_changes(TableDiff::Tables tables);
  core::Result<void> find_erased_column();
  core::Result<void> insert_new();
  core::Result<void> with_lookups(const std::function<core::Result<void>()>& work);
  core::Result<void> save_states(const SyncState& state);

  // In table_checks.cpp, with prepare_triggers().
  bool has_changes() const;
  core::Error trigger_error(const std::string& changed) const;
  TableDiff::Checked checked_columns() const;
  core::Result<bool> may_have_changed_rows();
  core::Result<void> check_written_rows();
  /// @param place from TableDiff
  core::Result<void> refuse_changed_column(const TableDiff::Checked& checked, std::int64_t place) const;
  core::Result<void> check_other_rows();
  core::Result<void> restore_triggers();

  // In table_staging.cpp, with load().
  bool can_load_in_place() const;
  bool can_skip_unchanged() const;
  void look_for_unchanged_rows();
  core::Result<void> load_in_place();
  core::Result<std::unique_ptr<TargetTable>> open_writer();
  core::Result<void> stage();
  core::Result<void> stage_keys(rows::RowSpool& listed);
  core::Result<std::unique_ptr<RowsCheck>> begin_check(const rows::Row& first);
  core::Result<void> follow_empty_source();
  core::Result<void> load_into(TargetTable& writer);
  /// @return false: the rows must be staged again
  core::Result<bool> end_load();
  core::Result<void> load_changed_rows(UnmatchedRows& unmatched, RowLoader& loader, TargetTable& writer);
  core::Error explain_refusal(core::Error error);
  core::Error search_row(core::Error error);
  core::Result<void> check_unique(const std::string& loaded);
  core::Result<void> check_partition();

  MergeSession& session_;
  const Task task_;
  const TableContent& content_;
  Comparison& comparison_;
  SyncChanges& changes_ = comparison_.changes;
  const Decision* decision_ = nullptr;
  const MergeAttempt attempt_;
  const LoadContext& context_;
  const core::Diagnostics diagnostics_;
  WriteOptions options_;
  PartitionStates stored_;  ///< as lock() has found them
  TableDefinition table_;
  Names made_text_;  ///< as the state has them
  Names primary_key_, filled_, ignored_;
  Names planned_text_;  ///< those of `ignored_` that a real run would widen to text
  Key key_;
  bool is_skipped_ = false, is_in_place_ = false, may_repeat_key_ = true;
  bool is_hidden_ = false;                    ///< this transaction has created the table, so no other can see it
  bool is_locked_ = false;                    ///< against other writers, or it needs no lock
  bool is_updated_ = false;                   ///< compare() has already updated the rows of this plain table
  std::uint64_t last_row_ = 0;                ///< that was given to the writer
  std::unique_ptr<UnchangedRows> unchanged_;  ///< or null
  std::optional<TableDiff> diff_;
  std::optional<std::int64_t> watched_rows_;  ///< how many a trigger's target had before any table was written
  Names trigger_restores_;
};

}  // namespace flexi::tables
