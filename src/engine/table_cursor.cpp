// SPDX-License-Identifier: Apache-2.0
// The part of TableRead that plans and checks the cursor of a database, an API or files.
#include <algorithm>
#include <functional>

#include "core/error_codes.hpp"
#include "engine/result_checks.hpp"
#include "engine/superseded_rows.hpp"
#include "engine/table_read.hpp"
#include "rows/data_type.hpp"
#include "runtime/config/units.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using tables::has_name;

namespace {

constexpr std::chrono::milliseconds kUsualOverlap = std::chrono::seconds(5);

}  // namespace

void TableRead::plan_cursor(TableRun& wanted) {
  cursor_column_ = tables::find_name(schema_.columns, input_.cursor, &rows::Column::name);
  std::string reason;
  if (!job_.sink->traits().matches_rows) reason = "files cannot be merged";
  else if (schema_.engine.empty()) reason = "only SQL databases and APIs have a cursor";
  else if (!cursor_column_) reason = "it has no column " + input_.cursor;
  else if (!tables::ChangedRows::can_follow(schema_, *cursor_column_)) reason = input_.cursor + " is no time or number";
  can_follow_ = reason.empty();
  if (can_follow_) {
    reason = reason_for_full_read(wanted.state);
    cursor_.emplace(schema_, *cursor_column_, reason.empty() ? survey_.state.position : "", survey_.state.pending);
  }
  wanted.is_partial = result_.is_partial = reason.empty();
  if (wanted.is_partial) wanted.key = survey_.state.key;
  else if (!wanted.has_files) result_.changes.remarks.push_back("read in full, because " + reason);
}

std::string TableRead::reason_for_full_read(const tables::SyncState& wanted) const {
  const auto& last = survey_.state;
  const auto has_column = [this](const std::string& name) {
    return has_name(survey_.columns, name) || has_name(survey_.state.missing, name);
  };
  if (last.run == 0) return "this is its first run";
  if (!survey_.exists) return "the table was dropped";
  if (last.position.empty() && !input_.child) return "the last run has left no position";
  if (last.key.empty()) return "it has no key";
  if (!last.origin.is_same(input_.origin) || last.settings != wanted.settings)
    return "its columns or the command have changed";
  const bool knows_definitions = !last.definition.empty() && !wanted.definition.empty();
  if (knows_definitions && last.definition != wanted.definition) return "its definition in the source has changed";
  if (last.rows != survey_.rows || !std::ranges::all_of(last.columns, has_column)) return "the table was changed";
  const bool knows_overlap = !last.rules.empty();  // 0.5.0 has not stored it
  if (knows_overlap && job_.overlap.count() > last.overlap_ms) return "--overlap has grown";
  if (!position_problem_.empty()) return position_problem_;
  return job_.options.finds_deletes ? key_list_obstacle() : "";
}

std::string TableRead::lasting_api_obstacle() const {
  if (!job_.sink->traits().matches_rows) return "files cannot be merged";
  if (!api_tables_.api() || !api_tables_.api()->takes_position()) return "the address has no option since_param";
  if (api_tables_.has_children() && !job_.sink->traits().joins_tables) return "it has child tables";
  return {};
}

std::string TableRead::api_cursor_obstacle(const TableRun& wanted) const {
  if (auto obstacle = lasting_api_obstacle(); !obstacle.empty()) return obstacle;
  if (input_.child && !survey_.exists && survey_.state.run == 0) return {};  // it has never had rows
  auto reason = reason_for_full_read(wanted.state);
  if (input_.child) return reason.empty() ? "" : "of " + input_.name + ": " + reason;
  return reason.empty() && survey_.rows == 0 ? "it is empty" : reason;
}

void TableRead::plan_api_cursor(TableRun& wanted, const std::string& obstacle) {
  can_follow_ = lasting_api_obstacle().empty();
  // 0.5.0 has stored a position even if it could not use it.
  if (!can_follow_ && survey_.state.rules.empty()) survey_.state.is_followed = false;
  result_.is_partial = obstacle.empty();
  if (!result_.is_partial && !input_.child) result_.changes.remarks.push_back("read in full, because " + obstacle);
  wanted.is_partial = result_.is_partial && survey_.exists;
  if (!wanted.is_partial) return;
  if (!wanted.key) wanted.key = survey_.state.key;
}

Result<void> TableRead::begin_api() {
  auto* api = api_tables_.api();
  if (!api || input_.child) return core::ok();
  if (input_.cursor.empty() || !api->takes_position()) return api->begin({});
  FLEXI_TRY(auto field, api->item_field(input_.cursor));
  if (!api_cursor_) api_cursor_.emplace(std::move(field), result_.is_partial ? survey_.state.position : "");
  return api->begin(api_cursor_->since(api->position_format()));
}

Result<void> TableRead::finish_api() {
  if (api_cursor_) api_position_ = api_cursor_->next_position(job_.overlap.count() > 0 ? job_.overlap : kUsualOverlap);
  if (api_cursor_ && api_position_.empty() && result_.read > 0)
    result_.changes.remarks.push_back(input_.cursor + " is missing, or is no time or number");
  if (input_.child && !result_.is_partial && result_.read == 0) {
    api_tables_.report_missing_fields(table_, core::Diagnostics(observer_.diagnostics).about(input_.name));
    FLEXI_TRY(survey_.rows > 0 ? check_empty_result(*observer_.diagnostics) : core::ok());
  }
  return api_tables_.has_children(table_) ? api_tables_.finish_parent(table_, spool_) : core::ok();
}

void TableRead::find_horizon() {
  const auto horizon = source_->horizon();
  overlap_ = horizon.is_doubtful ? tables::kBlindOverlap : kUsualOverlap;
  if (job_.overlap.count() > 0) overlap_ = job_.overlap;
  cursor_->set_horizon(horizon, overlap_);
  if (!horizon.is_doubtful || !rows::holds_dates(cursor_column_->type) || job_.overlap.count() > 0) return;
  result_.changes.remarks.push_back("the cursor overlaps by " + runtime::to_text(overlap_) +
                                    ", because the server does not show its transactions");
}

Names TableRead::unmatched_key_columns() const {
  if (!result_.is_partial || all_keys_ || job_.sink->traits().keeps_versions) return {};
  const auto is_among = [](const Names& names, const std::string& column) {
    return std::ranges::any_of(names, std::bind_front(is_same_field, column));
  };
  Names columns;
  for (const auto& column : schema_.key)
    if (is_among(survey_.state.columns, column) && !is_among(survey_.state.key, column)) columns.push_back(column);
  return columns;
}

/// A changed row may match a stored one that the source tells apart from it. Only a full read would meet both.
Result<void> TableRead::check_source_key() {
  const auto unmatched = unmatched_key_columns();
  if (unmatched.empty()) return core::ok();
  auto fields = without_added_column(survey_.state.key);
  fields.insert(fields.end(), unmatched.begin(), unmatched.end());
  KeyProbe keys(fields);
  FLEXI_TRY(keys.add_all(spool_));
  const auto turn = sink_.take_turn();
  if (keys.agrees_with_table(job_, table_, survey_, observer_)) return core::ok();
  return core::with_code(kPositionLost, core::conflict("a row has other values in the source's key (" +
                                                       tables::comma_separated(schema_.key) + ")"));
}

/// With a misspelt one, older rows would win.
Result<void> TableRead::check_file_cursor() {
  if (!input_.has_files() || input_.cursor.empty() || spool_.size() == 0) return core::ok();
  FLEXI_TRY(const bool has_cursor, check_versions(spool_, input_.cursor));
  if (has_cursor) return core::ok();
  if (input_.requires_cursor)
    return core::invalid_argument("--cursor: " + input_.name + " has no column " + input_.cursor +
                                  (input_.steps.empty() ? "" : " after its steps"));
  result_.changes.remarks.push_back("it has no column " + input_.cursor);
  return core::ok();
}

}  // namespace flexi::engine
