// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/table_merge.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "drivers/endpoint/lasting_error.hpp"
#include "rows/data_type.hpp"
#include "tables/sync/row_error.hpp"
#include "tables/write/type_recovery.hpp"

namespace flexi::tables {

using core::Result;

TableMerge::TableMerge(MergeSession& session, const Task& task, const MergeAttempt& attempt, const LoadContext& context)
    : session_(session), task_(task), content_(task.content), comparison_(task.comparison), attempt_(attempt),
      context_(context), diagnostics_(context.diagnostics.about(task.table.address_name())),
      options_(task.table.write_options()) {
  comparison_ = {.changes = {.is_created = changes_.is_created,
                             .added = changes_.added,
                             .widened = changes_.widened,
                             .made_text = changes_.made_text}};
  options_.replaces_values = deletes_rows() && !partition().is_set();
  options_.is_sync = true;
}

core::Error TableMerge::again(Retry retry) {
  task_.retry = retry;
  return core::cancelled("the attempt has ended");
}

StateRow TableMerge::partition_row() const {
  auto row = task_.state_row;
  row.name = partition().state_name(row.name);
  return row;
}

const TargetColumn* TableMerge::column_of(const std::string& field) const {
  return field.empty() ? nullptr : table_.column_of(field, options_.create);
}

Staging TableMerge::staging() const {
  const auto* stamp = column_of(content_.stamp_field);
  return {.name = staging_name(task_.index), .key = changes_.key, .stamp_column = stamp ? stamp->name : ""};
}

Result<void> TableMerge::lock() {
  auto patience = attempt_.is_repeated ? Patience::for_rollback : Patience::limited;
  if (partition().is_set()) patience = Patience::unlimited;  // runs on different partitions are meant to overlap
  FLEXI_TRY(session_.dialect.begin_merge(options_.table, task_.state_row, patience));
  stored_.partition = partition();
  FLEXI_TRY(stored_.table, session_.load_state(task_.state_row));
  FLEXI_TRY(stored_.own, partition().is_set() ? session_.load_state(partition_row()) : SyncState());
  const auto run = partition().is_set() ? stored_.surveyed(0).run : stored_.table.run;
  if (run != content_.survey.state.run) return core::unavailable("another sync has written it meanwhile");
  return core::ok();
}

Result<void> TableMerge::fit() {
  FLEXI_TRY(table_, session_.store.describe(options_.table));
  if (content_.is_partial && !table_.exists()) return core::unavailable("it has been dropped meanwhile");
  FLEXI_TRY(primary_key_, session_.dialect.primary_key(table_));
  changes_.key = content_.key;
  options_.upsert = comma_separated(changes_.key);  // which is the key of a new table
  if (options_.create && (attempt_.fits_first || !table_.exists())) {
    FLEXI_TRY(alter());
  }
  is_skipped_ = !table_.exists();
  if (is_skipped_ && !changes_.is_created) changes_.remarks.emplace_back("not created, because there are no rows");
  return is_skipped_ ? core::ok() : find_key();
}

Result<void> TableMerge::alter() {
  if (!attempt_.fits_first && attempt_.commits_ddl) return again(Retry::fit_first);
  auto& rows = *content_.rows;
  const auto replay = [&](const rows::VisitRows& visit) -> Result<void> {
    FLEXI_TRY(table_.exists() && rows.size() > 0 ? core::ok() : rows.visit_first(visit));
    return attempt_.fits_first ? session_.replay(rows, context_, visit) : core::ok();
  };
  const WholeContent whole{.replay = replay,
                           .visit_first = std::bind_front(&rows::RowSpool::visit_first, &rows),
                           .at_row = std::bind_front(at_row, std::cref(rows)),
                           .approve = std::bind_front(&TableMerge::approve, this),
                           .made_text = &changes_.made_text};
  FLEXI_TRY(fit_table_to_content(session_.store, options_, whole, diagnostics_));
  const auto before = table_;
  FLEXI_TRY(table_, session_.store.describe(options_.table));
  FLEXI_TRY(primary_key_, session_.dialect.primary_key(table_));
  for (const auto& column : before.columns) {
    const auto* now = table_.find(column.name);
    const bool had_type = !column.inferred || column.inferred->type.type != Type::other;
    if (had_type && now && now->declared_type != column.declared_type && !has_name(changes_.widened, column.name))
      changes_.widened.push_back(column.name);
  }
  return core::ok();
}

Result<bool> TableMerge::approve(const ColumnChanges& planned) {
  if (!table_.exists()) {
    changes_.is_created = true;
    is_hidden_ = !attempt_.commits_ddl;
    return !attempt_.is_trial;
  }
  changes_.added = planned.added;
  changes_.widened = planned.widened;
  FLEXI_TRY(context_.approve_columns(changes_));
  if (attempt_.is_trial) {
    ignored_ = planned.all;
    planned_text_ = planned.made_text;
    return false;
  }
  FLEXI_TRY(lock_database());
  if (!attempt_.commits_ddl) return true;
  if (!attempt_.is_rehearsed && !changes_.drift().empty()) return again(Retry::rehearse);
  FLEXI_TRY(save_made_text(planned.made_text));
  return true;
}

/// Before DDL that commits, so that the columns get their types back even if this run does not end.
Result<void> TableMerge::save_made_text(const Names& columns) {
  if (columns.empty() || stored_.table.run == 0) return core::ok();
  for (const auto& name : columns)
    if (!has_name(stored_.table.made_text, name)) stored_.table.made_text.push_back(name);
  return session_.save_state(task_.state_row, stored_.table, stored_.table);
}

Result<void> TableMerge::find_key() {
  for (const auto& name : changes_.key) {
    const auto* column = table_.column_of(name, options_.create);
    if (!column && options_.create && !attempt_.fits_first) return again(Retry::fit_first);
    if (!column && ignored_.empty()) return core::invalid_argument("it has no column for the key \"" + name + "\"");
    is_skipped_ |= !column || has_name(ignored_, column->name);
    key_.push_back(column);
  }
  if (is_skipped_) {
    changes_.remarks.emplace_back("not compared, because the key's column would change first");
    return core::ok();
  }
  if (!ignored_.empty()) changes_.remarks.push_back("compared without " + comma_separated(ignored_));
  changes_.key = names_of_key(key_);
  return core::ok();
}

bool TableMerge::has_primary_key() const { return std::ranges::is_permutation(changes_.key, primary_key_); }

Result<void> TableMerge::lock_database() {
  FLEXI_TRY(const bool is_unwritten, session_.dialect.lock_database());
  if (!is_unwritten) return again(Retry::lock_first);
  return core::ok();
}

Result<void> TableMerge::lock_rows() {
  if (std::exchange(is_locked_, true) || is_hidden_ || attempt_.is_trial) return core::ok();
  FLEXI_TRY(lock_database());
  return session_.dialect.exclude_writers(options_.table);
}

/// If it is, the run writes no row, and a later write by somebody else is like one after the run.
Result<std::optional<bool>> TableMerge::is_equal_without_lock() {
  const bool needs_answer = session_.dialect.has_other_writers() && !attempt_.is_trial && !changes_.is_created;
  const auto stored_rows = unchanged_ ? unchanged_->stored_rows() : content_.survey.rows;
  const bool has_other_size = deletes_rows() ? comparison_.new_rows != stored_rows
                                             : content_.source_keys && content_.source_keys->size() != stored_rows;
  if (!needs_answer || attempt_.locks_first || has_other_size || content_.filtered_keys) return std::optional<bool>();
  std::optional<bool> is_equal = true;
  const auto compare = [&]() -> Result<void> {
    FLEXI_TRY(is_equal, TableDiff(session_, diff_tables(!key_.empty())).has_staged_rows(has_primary_key()));
    return core::ok();
  };
  FLEXI_TRY(comparison_.new_rows > 0 ? with_lookups(compare) : core::ok());
  return is_equal;
}

Result<void> TableMerge::count_old_rows() {
  if (is_hidden_) return core::ok();
  if (!counts_rows()) {
    FLEXI_TRY(const bool has_rows, session_.exists(own_rows()));
    comparison_.old_rows = content_.survey.rows;
    if (!has_rows) return core::unavailable("it has been emptied meanwhile");
    return core::ok();
  }
  FLEXI_TRY(comparison_.old_rows, unchanged_ ? unchanged_->stored_rows() : session_.count(own_rows()));
  if (!content_.is_partial || !content_.survey.is_counted || comparison_.old_rows == content_.survey.rows)
    return core::ok();
  return core::unavailable("somebody else has written it meanwhile");
}

/// A column that the source has lost is written too, because a first run would not fill it.
void TableMerge::choose_columns() {
  comparison_.columns = filled_;
  for (const auto& name : changes_.is_created ? Names() : content_.own_columns) {
    const auto* column = table_.find(name);
    if (!column || has_name(filled_, column->name)) continue;
    comparison_.columns.push_back(column->name);
    comparison_.absent_columns.push_back(name);
  }
}

const TargetColumn* TableMerge::choose_version() {
  const auto* column = column_of(content_.version_field);
  if (column && has_name(planned_text_, column->name)) comparison_.unordered_version = column->name;
  if (!column || !has_name(filled_, column->name) || has_name(ignored_, column->name)) return nullptr;
  if (rows::holds_dates(column->rules.type) || rows::holds_numbers(column->rules.type)) return column;
  if (column->has_decided_type()) comparison_.unordered_version = column->name;
  return nullptr;
}

/// A table without a unique index may have a key twice, for example after a repeated `copy`.
Result<void> TableMerge::find_key_problem() {
  if (key_.empty() || has_primary_key()) return core::ok();
  auto rows = own_rows();
  if (!counts_rows() || partition().is_set()) {
    auto is_staged = content_.survey.condition.empty() ? "true" : content_.survey.condition;
    for (const auto* column : key_)
      is_staged += " AND " + session_.dialect.matches(*column, session_.store.quote(column->name));
    rows = "(SELECT t.* FROM " + staging().name + " AS s JOIN " + sql_name() + " AS t ON " + is_staged + ") AS own";
  }
  FLEXI_TRY(const auto repeated, session_.find_repeated_key(rows, key_));
  if (repeated) comparison_.key_problem = {"several of its rows have the key (" + *repeated + ")", "delete them"};
  return core::ok();
}

TableDiff::Tables TableMerge::diff_tables(bool matches_rows) {
  TableDiff::Tables tables{.table = sql_name(), .staged = staging().name, .key = matches_rows ? key_ : Key()};
  tables.condition = content_.survey.condition;
  tables.partition = is_in_partition();
  tables.source_keys = content_.source_keys ? key_staging().name : "";
  if (content_.filtered_keys) tables.candidates = key_staging().name;
  tables.stamp = has_name(ignored_, staging().stamp_column) ? nullptr : column_of(content_.stamp_field);
  tables.version = matches_rows ? choose_version() : nullptr;
  for (const auto& name : comparison_.columns) {
    const auto* column = has_name(ignored_, name) ? nullptr : table_.find(name);
    if (column && (!column->is_generated || column->is_identity)) tables.columns.push_back(column);
  }
  return tables;
}

Result<void> TableMerge::compare() {
  comparison_.is_complete = !is_skipped_;
  if (is_skipped_) return core::ok();
  choose_columns();
  if (is_in_place_) return core::ok();
  FLEXI_TRY(const auto is_equal, is_equal_without_lock());
  FLEXI_TRY(is_equal == true ? core::ok() : lock_rows());
  FLEXI_TRY(count_old_rows());
  FLEXI_TRY(find_key_problem());
  if (comparison_.key_problem && !deletes_rows()) return core::ok();
  const bool matches_rows = !key_.empty() && !comparison_.key_problem;
  auto tables = diff_tables(matches_rows);
  if (!comparison_.key_problem) tables.is_equal = is_equal;
  for (const auto& reference : task_.references) {
    if (reference.parent != task_.index) continue;
    if (!matches_rows && comparison_.old_rows > 0)
      return core::conflict("the foreign key " + reference.name + " refers to its rows, which need a unique --key");
    if (!reference.is_referred.empty()) tables.references.push_back(reference);
  }
  FLEXI_TRY(with_lookups([&] { return count_changes(std::move(tables)); }));
  if (!content_.parent_key.empty()) {
    FLEXI_TRY(comparison_.orphans, diff_->limit_deletes(staging_name(0), content_.parent_key));
  } else if (content_.source_keys || content_.filtered_keys) {
    FLEXI_TRY(comparison_.orphans, diff_->count_gone());
  }
  const auto gone =
      deletes_rows() ? comparison_.old_rows - comparison_.matched_rows() : comparison_.orphans.value_or(0);
  if (!is_locked_ && (changes_.inserted + changes_.updated > 0 || gone != 0)) return again(Retry::lock_first);
  comparison_.text_key = staged_key().text_columns();
  return matches_rows || comparison_.old_rows == changes_.unchanged ? core::ok() : find_erased_column();
}

StagedKey TableMerge::staged_key() const {
  StagedKey key{.table = sql_name(), .staged = staging().name};
  for (const auto* column : key_) {
    const auto name = session_.store.quote(column->name);
    const auto type = column->rules.type;
    const bool holds_text = type == Type::text || (column->keeps_value_types && type != Type::json) ||
                            (rows::holds_dates(type) && session_.dialect.stores_times_as_text());
    key.columns.push_back({column->name, "t." + name, "s." + name, holds_text});
  }
  return key;
}

/// No other statement has to precede the update, and a rollback undoes all of its effects.
Result<bool> TableMerge::can_update_at_once(const TableDiff::Tables& tables) {
  if (attempt_.is_trial || !is_locked_ || !looks_up_rows() || comparison_.new_rows == 0) return false;
  if (deletes_rows() || !content_.parent_key.empty() || partition().is_set() || tables.version) return false;
  if (content_.filtered_keys || task_.triggers.is_target) return false;
  if (tables.key.empty() || std::ranges::any_of(table_.columns, &TargetColumn::is_generated)) return false;
  return session_.dialect.is_plain(options_.table);
}

Result<void> TableMerge::count_changes(TableDiff::Tables tables) {
  FLEXI_TRY(is_updated_, can_update_at_once(tables));
  if (unchanged_) {
    FLEXI_TRY(const auto others, unchanged_->list_other_rows(comparison_.columns));
    if (!others) return again(Retry::stage_all);
    tables.candidates = *others;
  }
  diff_.emplace(session_, std::move(tables));
  if (content_.is_partial && !content_.is_probe && comparison_.new_rows > 0) {
    FLEXI_TRY(comparison_.has_loose_match, diff_->has_loose_match());
  }
  FLEXI_TRY(is_updated_ ? diff_->compare_by_updating(comparison_) : diff_->compare(comparison_));
  if (!unchanged_ || !may_repeat_key_) return core::ok();
  // A row has been counted twice if a staged row repeats the key of a skipped one.
  FLEXI_TRY(const auto gone, diff_->count_gone());
  if (gone + comparison_.matched_rows() != comparison_.old_rows) return again(Retry::stage_all);
  return core::ok();
}

/// New rows lack what somebody else has written into the old ones.
Result<void> TableMerge::find_erased_column() {
  for (const auto& column : table_.columns) {
    if (has_name(comparison_.columns, column.name)) continue;
    if (has_name(primary_key_, column.name)) {
      changes_.remarks.push_back("without a --key, the rows get new values in " + column.name);
    } else if (column.is_null_if_absent && comparison_.hazards.empty()) {
      FLEXI_TRY(const bool has_values,
                session_.exists(own_rows() + " WHERE " + session_.store.quote(column.name) + " IS NOT NULL"));
      if (has_values)
        comparison_.hazards.push_back({"replacing its rows would erase the column \"" + column.name +
                                           "\", which the source lacks",
                                       "To keep its values, add a unique --key; otherwise"});
    }
  }
  return core::ok();
}

Result<void> TableMerge::delete_unreferenced() {
  const bool deletes = decision_->changes.deleted > 0;
  if (!diff_ || (!deletes && changes_.updated == 0)) return core::ok();
  FLEXI_TRY(session_.replacing.watch_keys(options_.table, deletes || !has_primary_key()));
  return deletes ? diff_->delete_unreferenced() : core::ok();
}

Result<void> TableMerge::insert_new() {
  auto inserted = changes_.inserted > 0 ? diff_->insert_new() : core::ok();
  if (inserted || primary_key_.empty() || has_primary_key()) return inserted;
  auto& error = inserted.error();
  const bool is_refused = is_refusal_of_row(error) || error.code == drivers::kLastingError;
  const auto is_in_key = [this](const std::string& name) { return has_name(changes_.key, name); };
  if (is_refused && std::ranges::all_of(primary_key_, is_in_key))
    error.message += " (the table's primary key is only (" + comma_separated(primary_key_) +
                     "); if the source has another key now, change it or drop the table)";
  return inserted;
}

/// An update may free a unique value for a new row, but in a table that refers to itself, it may need that row.
Result<void> TableMerge::write() {
  if (!diff_) return core::ok();
  const auto is_own = [this](auto& each) { return each.parent == task_.index && each.child == task_.index; };
  const bool inserts_first = std::ranges::any_of(task_.references, is_own);
  FLEXI_TRY(inserts_first ? insert_new() : core::ok());
  FLEXI_TRY(changes_.updated > 0 && !is_updated_ ? with_lookups([this] { return diff_->update_changed(); })
                                                 : core::ok());
  return inserts_first ? core::ok() : insert_new();
}

Result<void> TableMerge::delete_remaining() {
  return diff_ && decision_->changes.deleted > 0 ? diff_->delete_remaining() : core::ok();
}

/// Without an index, a lookup would scan the table for each row.
bool TableMerge::looks_up_rows() const {
  constexpr std::int64_t kMinRowsPerLookup = 20;
  const bool are_few = comparison_.new_rows * kMinRowsPerLookup < content_.survey.rows;
  return !counts_rows() && are_few && has_primary_key();
}

Result<void> TableMerge::with_lookups(const std::function<Result<void>()>& work) {
  if (!looks_up_rows()) return work();
  FLEXI_TRY(session_.dialect.prefer_lookups(true));
  FLEXI_TRY(work());
  return session_.dialect.prefer_lookups(false);
}

Result<void> TableMerge::save_states(const SyncState& state) {
  if (!partition().is_set()) return session_.save_state(task_.state_row, state, stored_.table);
  const auto next = stored_.after({content_.survey.state, state, changes_.is_created});
  FLEXI_TRY(session_.save_state(task_.state_row, next.table, stored_.table));
  return session_.save_state(partition_row(), next.own, stored_.own);
}

Result<void> TableMerge::finish() {
  if (is_skipped_) return core::ok();
  FLEXI_TRY(with_lookups([this] { return check_written_rows(); }));
  FLEXI_TRY(check_other_rows());
  FLEXI_TRY(restore_triggers());
  auto state = decision_->state;
  made_text_ = changes_.made_text;
  if (!changes_.is_created) std::ranges::copy(content_.survey.state.made_text, std::back_inserter(made_text_));
  state.made_text = made_text_ = recoverable_columns(table_, made_text_);
  FLEXI_TRY(save_states(state));
  FLEXI_TRY(comparison_.new_rows > 0 ? session_.dialect.advance_sequences(options_.table, filled_) : core::ok());
  FLEXI_TRY(session_.store.finish_writes());
  return core::ok();
}

void TableMerge::recover_types() {
  // A column that this run has created is text because of its own rows.
  std::erase_if(made_text_, [this](const std::string& name) {
    return has_name(changes_.made_text, name) && !has_name(changes_.widened, name);
  });
  const auto replay = std::bind_front(&rows::RowSpool::replay, content_.rows);
  tables::recover_types(task_.table.table_store(), options_, made_text_, {.replay = replay}, diagnostics_);
}

}  // namespace flexi::tables
