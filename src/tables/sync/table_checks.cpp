// SPDX-License-Identifier: Apache-2.0
// The part of TableMerge that finds out, before the commit, whether triggers have changed what it has written.

#include <fmt/format.h>

#include <algorithm>

#include "tables/sync/table_merge.hpp"

namespace flexi::tables {

using core::Result;

bool TableMerge::has_changes() const { return changes_.inserted + changes_.updated + decision_->changes.deleted > 0; }

Result<void> TableMerge::prepare_triggers() {
  const auto& triggers = task_.triggers;
  if (!diff_) return core::ok();
  if (triggers.has_own && triggers.mode != TriggerMode::checked && has_changes()) {
    FLEXI_TRY(trigger_restores_, session_.dialect.suspend_triggers(options_.table, triggers.mode));
  }
  if (!triggers.is_target) return core::ok();
  FLEXI_TRY(lock_rows());
  FLEXI_TRY(watched_rows_, session_.count(own_rows()));
  return diff_->copy_unwritten_rows();
}

core::Error TableMerge::trigger_error(const std::string& changed) const {
  const auto* remedy = session_.dialect.can_suspend_triggers()
                           ? "To turn the destination's triggers off for this run, add ?triggers=none to its address"
                           : "This database cannot turn triggers off, so drop that trigger";
  return core::conflict(fmt::format("a trigger or rule changes {}, so the table would differ from its source. {}; to "
                                    "accept the difference, add ?triggers=all",
                                    changed, remedy));
}

TableDiff::Checked TableMerge::checked_columns() const {
  const auto& triggers = task_.triggers;
  TableDiff::Checked checked{.checks_nulls = triggers.has_own || triggers.is_target};
  if (triggers.mode == TriggerMode::all || !(checked.checks_nulls || session_.dialect.may_hide_triggers()))
    return checked;
  for (const auto& name : filled_) {
    const auto* column = table_.find(name);
    if (column && !column->is_generated && name != staging().stamp_column) checked.columns.push_back(column);
  }
  return checked;
}

Result<bool> TableMerge::may_have_changed_rows() {
  constexpr std::int64_t kRowsWorthAsking = 1'000;
  const auto written = changes_.inserted + changes_.updated;
  if (!diff_ || written == 0 || is_updated_) return false;
  if (written < kRowsWorthAsking || task_.triggers.is_target) return true;
  if (std::ranges::any_of(key_, &TargetColumn::is_generated)) return true;
  FLEXI_TRY(const bool is_plain, session_.dialect.is_plain(options_.table));
  return !is_plain;
}

/// The next run would delete a row whose key has changed, and insert it again.
Result<void> TableMerge::check_written_rows() {
  const auto expected = decision_->state.rows;
  const bool checks_count = !changes_.is_created && counts_rows() && changes_.inserted + decision_->changes.deleted > 0;
  FLEXI_TRY(const bool checks_rows, may_have_changed_rows());
  if (!checks_count && !checks_rows) return core::ok();
  const auto count = checks_count ? fmt::format("(SELECT count(*) FROM {})", own_rows()) : std::to_string(expected);
  const auto checked = checked_columns();
  FLEXI_TRY(const auto found, session_.numbers({count, checks_rows ? diff_->find_changed_written(checked) : "0"}));
  if (found[0] != expected)
    return core::conflict(fmt::format("it would have {} rows instead of {}: look for a trigger, a rule or another "
                                      "writer",
                                      found[0], expected));
  if (found[1] == TableDiff::kLostKey)
    return core::conflict(fmt::format("a trigger or rule changes the key ({}) of written rows: make the same change in "
                                      "a --step, or choose another --key",
                                      comma_separated(changes_.key)));
  return refuse_changed_column(checked, found[1]);
}

Result<void> TableMerge::refuse_changed_column(const TableDiff::Checked& checked, std::int64_t place) const {
  if (place <= 0) return core::ok();
  return trigger_error(fmt::format("its column \"{}\"", checked.columns.at(static_cast<std::size_t>(place - 1))->name));
}

Result<void> TableMerge::check_other_rows() {
  if (!diff_ || !(watched_rows_ || (task_.triggers.has_own && has_changes()))) return core::ok();
  if (watched_rows_) {
    FLEXI_TRY(const auto rows, session_.count(own_rows()));
    const auto added = changes_.inserted + comparison_.moved - decision_->changes.deleted;
    if (rows != *watched_rows_ + added) return trigger_error("the number of its rows");
  }
  const auto checked = checked_columns();
  if (checked.columns.empty()) return core::ok();
  if (key_.empty() || comparison_.key_problem) {
    FLEXI_TRY(const bool is_equal, diff_->has_equal_rows());
    if (!is_equal) return trigger_error("its rows");
  } else if (watched_rows_) {
    FLEXI_TRY(const auto found, session_.numbers({diff_->find_changed_unwritten(checked)}));
    return refuse_changed_column(checked, found[0]);
  }
  return core::ok();
}

Result<void> TableMerge::restore_triggers() {
  for (const auto& statement : trigger_restores_) {
    FLEXI_TRY(session_.defer(statement));
  }
  return core::ok();
}

}  // namespace flexi::tables
