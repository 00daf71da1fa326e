// SPDX-License-Identifier: Apache-2.0
// The part of TableRead that keeps a run from deleting rows which its command does not mean.
#include <algorithm>

#include "core/error_codes.hpp"
#include "engine/filter_steps.hpp"
#include "engine/partition_rows.hpp"
#include "engine/result_checks.hpp"
#include "engine/spool_intake.hpp"
#include "engine/superseded_rows.hpp"
#include "engine/table_read.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;

void TableRead::plan_deletes(TableRun& wanted, const TableRun& first) {
  if (input_.child) return follow_parent(wanted, first);
  wanted.absent = wanted.is_partial ? AbsentRows::keep : delete_policy().of_full_read();
  keeps_rows_ = wanted.keeps_rows();
  if (wanted.is_partial && job_.options.finds_deletes) wanted.source_keys = &all_keys_.emplace(file_);
  // Kept rows are in the way of a new filter, key or type, so it matters whether the source has purged any.
  const auto& last = survey_.state;
  const bool has_changed = last.settings != wanted.state.settings;
  const bool masks_key = std::ranges::find_first_of(last.key, input_.masks) != last.key.end();
  if (!keeps_rows_ || job_.options.keeps_rows) return;
  const auto key = without_added_column(last.key);
  deletes_filtered_ = wanted.absent == AbsentRows::keep && !all_keys_ && survey_.rows > 0 && has_filter(input_.steps);
  if (masks_key) return;
  if (has_changed || (deletes_filtered_ && !wanted.is_partial)) source_keys_.emplace(key);
  if (deletes_filtered_ && std::ranges::all_of(key, std::bind_front(passes_field, std::cref(input_.steps))))
    filtered_keys_.emplace(key);
}

Names TableRead::without_added_column(Names key) const {
  if (survey_.state.adds_partition) std::erase_if(key, std::bind_front(is_same_field, job_.options.partition.column));
  return key;
}

std::string TableRead::key_list_obstacle() const {
  if (!source_->has_snapshot()) return "--deletes needs all rows of this source";
  if (!job_.sink->traits().joins_tables) return "--deletes needs all rows for this destination";
  const auto is_plain = [this](const std::string& name) {
    const auto* column = tables::find_name(schema_.columns, name, &rows::Column::name);
    return column && !tables::has_name(input_.masks, column->name);
  };
  const bool has_plain_key = std::ranges::all_of(without_added_column(survey_.state.key), is_plain);
  return has_plain_key && input_.keeps_keys ? "" : "--deletes must apply the filters, masks and steps to all rows";
}

Result<void> TableRead::read_all_keys(const SyncObserver& observer) {
  auto others = exclusions();
  for (const auto& column : schema_.columns)
    if (std::ranges::none_of(survey_.state.key, std::bind_front(is_same_field, column.name)))
      others.removed.push_back(column.name);
  SpoolIntake intake({.spool = *all_keys_,
                      .source_name = input_.origin.name,
                      .is_cancelled = observer.is_cancelled,
                      .on_notice = observer.notice,
                      .before_steps = others,
                      .condition = input_.condition.empty() ? core::kAllRows : input_.condition});
  intake.report_to(core::Diagnostics(observer.diagnostics));
  FLEXI_TRY(intake.read(*source_));
  FLEXI_TRY(check_whole_source(*observer.diagnostics));
  if (rows::SampleRow none; survey_.state.adds_partition) {
    FLEXI_TRY(PartitionRows(job_).apply(*all_keys_, none));
  }
  all_keys_->close();
  return core::ok();
}

/// A table without purged rows is made equal to its source.
void TableRead::revise(TableRun& wanted, const TableRun& first) {
  wanted.state.adds_partition = adds_partition_;
  if (input_.child) return follow_parent(wanted, first);
  if (source_keys_ && covers_table(*source_keys_)) wanted.absent = AbsentRows::remove;
  else if (stored_filtered_ == FilteredRows::listed) wanted.filtered_keys = &filtered_keys_->keys();
  else if (stored_filtered_ == FilteredRows::unknown) wanted.absent = AbsentRows::undecided;
}

bool TableRead::covers_table(KeyProbe& keys) {
  const auto turn = sink_.take_turn();
  const auto rows = survey_.is_counted ? survey_.rows : job_.sink->count_rows(table_, survey_);
  if (!rows) return false;
  auto counted = survey_;
  counted.rows = rows.value();
  counted.is_counted = true;
  return keys.covers_table(job_, table_, counted, observer_);
}

/// A parent that is kept keeps its children.
void TableRead::follow_parent(TableRun& wanted, const TableRun& first) {
  const bool keeps_parents = !job_.options.keeps_rows && first.keeps_rows() && survey_.exists;
  wanted.parent_key = keeps_parents ? first.survey.state.key : Names();
  keeps_rows_ = keeps_parents || job_.options.keeps_rows;
  wanted.absent = keeps_rows_ ? AbsentRows::keep : AbsentRows::remove;
}

void TableRead::note_filtered(const rows::Row& row) {
  if (filtered_keys_) filtered_keys_->add(row);
}

/// If the sink cannot delete them by their keys, only a full read shows which of its rows have left the filter.
Result<void> TableRead::find_filtered_rows() {
  if (!deletes_filtered_ || result_.filtered == 0) return core::ok();
  const auto turn = sink_.take_turn();
  const auto stored = filtered_keys_ ? filtered_keys_->count_stored(job_, table_, survey_, observer_) : std::nullopt;
  if (stored == 0) return core::ok();
  const bool can_list = stored && job_.sink->traits().joins_tables && !api_tables_.has_children();
  stored_filtered_ = can_list ? FilteredRows::listed : FilteredRows::unknown;
  if (can_list || !result_.is_partial) return core::ok();
  return core::with_code(kPositionLost, core::conflict("a stored row may have left the filter"));
}

std::string TableRead::remark_on_kept_rows(std::int64_t count) const {
  if (count == 0) return {};
  const auto kept = std::to_string(count) + " kept";
  if (!job_.options.keeps_rows) return kept + " that the source no longer has";
  if (input_.steps.empty() || !delete_policy().has_new_rules()) return {};
  return kept + " as they were, so unmasked and unfiltered by this command";
}

Names TableRead::listing_key() const {
  if (input_.kind != SyncInput::Kind::api || (input_.child && !input_.child->index_column.empty())) return {};
  if (input_.key) return without_added_column(*input_.key);
  return without_added_column(survey_.state.key.empty() ? survey_.primary_key : survey_.state.key);
}

void TableRead::observe_page(std::size_t total) {
  intake_->begin_page();
  if (total == 0) return;
  has_shrunk_ |= total < listed_total_;
  listed_total_ = total;
}

/// If an item is removed during a listing, another one moves to a page that has already been read.
Result<bool> TableRead::needs_second_listing(const rows::RowSpool& rows) {
  if (input_.child) return false;  // it has listed each parent's items twice
  if (has_shrunk_) return true;
  if (keeps_rows_ || survey_.rows == 0) return false;
  KeyProbe keys(listing_key());
  FLEXI_TRY(keys.add_all(rows));
  return !covers_table(keys);
}

Result<void> TableRead::reconcile_pages(SpoolIntake& intake, rows::RowSpool& rows, const SyncObserver& observer) {
  const auto key = listing_key();
  if (key.empty() || intake.page_count() < 2) return core::ok();
  FLEXI_TRY(const bool lists_again, needs_second_listing(rows));
  if (lists_again) {
    intake.rewind();
    FLEXI_TRY(begin_api());
    FLEXI_TRY(drain(intake, observer));
    FLEXI_TRY(check_whole_source(*observer.diagnostics));
    result_.changes.remarks.emplace_back("listed twice, in case an item had moved between pages");
  }
  auto superseded =
      remove_superseded_rows(rows, {.key = key,
                                    .version_field = input_.cursor,
                                    .later_wins = true,
                                    .page_starts = intake.page_starts()});
  if (!superseded) return core::invalid_argument(input_.origin.name + ": " + superseded.error().message);
  if (input_.child) result_.read -= superseded.value();
  else if (!lists_again) result_.changes.superseded = superseded.value();
  return core::ok();
}

}  // namespace flexi::engine
