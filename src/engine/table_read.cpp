// SPDX-License-Identifier: Apache-2.0
#include "engine/table_read.hpp"

#include <algorithm>
#include <iterator>

#include "core/error_codes.hpp"
#include "engine/partition_rows.hpp"
#include "engine/range_reads.hpp"
#include "engine/result_checks.hpp"
#include "engine/retries.hpp"
#include "engine/spool_intake.hpp"
#include "engine/unrelated_input.hpp"
#include "rows/data_type.hpp"
#include "rows/engine.hpp"
#include "rows/sample_row.hpp"
#include "runtime/async/wait_observer.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using tables::has_name;

namespace {

/// An unsigned 64-bit integer travels as a decimal, but is spelled like any integer.
rows::Type spelling_family(const rows::Column& column, std::string_view engine) {
  const auto type = rows::type_of(column, engine);
  return type && type->kind == rows::Kind::uint64 ? rows::Type::integer : column.type;
}

Names types_of_key(const rows::Schema& source, const Names& key) {
  Names types;
  for (const auto& name : key) {
    const auto* column = tables::find_name(source.columns, name, &rows::Column::name);
    const bool has_type = column && !source.engine.empty();
    types.emplace_back(has_type ? rows::DataType::widest(spelling_family(*column, source.engine)).str() : "");
  }
  return types;
}

std::string present_time_text() {
  const auto now = std::chrono::time_point_cast<tables::CursorTime::duration>(std::chrono::system_clock::now());
  auto text = tables::cursor_time_text(rows::Type::timestamp, now);
  std::ranges::replace(text, ' ', 'T');
  return text + "Z";
}

}  // namespace

TableRead::TableRead(const SyncJob& job, std::size_t table, const SyncObserver& observer, rows::SpoolFile& file,
                     ApiTables& api_tables, SharedSink& sink)
    : job_(job), table_(table), input_(job.inputs[table]), observer_(observer), api_tables_(api_tables), sink_(sink),
      file_(file), spool_(file, input_.local_path), result_{.name = input_.name} {}

Result<void> TableRead::survey() {
  FLEXI_TRY(survey_, sink_.survey(table_, core::Diagnostics(observer_.diagnostics)));
  return core::ok();
}

bool TableRead::has_unique_numbers() const {
  const auto is_number = [this](const std::string& name) {
    const auto* column = schema_.find(name);
    return column && !column->is_array && (column->type == rows::Type::integer || column->type == rows::Type::uuid);
  };
  return source_->enforces_key() && input_.steps.empty() && !rows::engine_named(schema_.engine).has_dynamic_types &&
         std::ranges::all_of(schema_.key, is_number);
}

Result<TableRun> TableRead::prepare(std::shared_ptr<tables::TableScan> scan) {
  FLEXI_TRY(source_, scan ? std::move(scan) : api_tables_.open(table_, observer_, survey_));
  if (input_.kind == SyncInput::Kind::database) {
    FLEXI_TRY(schema_, source_->describe());
  }
  spool_.set_key(schema_.key);
  const auto source_columns = schema_;
  FLEXI_TRY(exclude_columns());
  FLEXI_TRY(job_.options.is_forced ? core::ok() : check_earlier_masks());
  FLEXI_TRY(job_.options.is_forced ? core::ok() : check_earlier_exclusions());
  FLEXI_TRY(mask_watch_.begin(source_columns, survey_, observer_.diagnostics->is_silenced("not-masked"_code)));
  began_at_ = present_time_text();
  TableRun wanted{
      .rows = &spool_,
      .survey = survey_,
      .key = input_.key,
      .source_key = schema_.key,
      .has_unique_numbers = has_unique_numbers(),
      .state = {.origin = input_.origin, .settings = settings_digest(input_, schema_.columns), .rules = input_.rules},
      .complete = std::bind_front(&TableRead::complete, this)};
  if (const auto text = source_->definition(); !text.empty())
    wanted.state.definition = std::to_string(runtime::murmur64(text + tables::comma_separated(schema_.key)));
  wanted.state.synced_at = began_at_;
  wanted.has_files = input_.has_files();
  wanted.has_api_items = input_.kind == SyncInput::Kind::api;
  wanted.is_download = wanted.has_api_items && !job_.open_api;
  // A database has only the present version of a row, and children follow the parent that was read.
  if (input_.kind != SyncInput::Kind::database && !api_tables_.has_children()) wanted.version_field = input_.cursor;
  wanted.state.key_types = types_of_key(schema_, survey_.state.key);
  if (input_.spellings) wanted.is_cast_to_text = input_.spellings->is_text;
  if (!input_.cursor.empty() && input_.kind != SyncInput::Kind::api) plan_cursor(wanted);
  return wanted;
}

void TableRead::run(const std::stop_token& stop) {
  auto observer = observer_;
  observer.is_cancelled = [this, &stop] { return stop.stop_requested() || observer_.is_cancelled(); };
  runtime::WaitObserver waits(observer.is_cancelled, observer.notice);
  const runtime::WaitObserver::Scope scope(&waits);
  auto outcome = stop.stop_requested() ? core::cancelled("the run was interrupted") : read(observer);
  rows::SampleRow sample;
  if (outcome) outcome = finish_columns(sample);
  intake_ = nullptr;
  source_.reset();
  observer.progress(input_.name, result_.read, true);
  spool_.close(outcome, std::move(sample));
}

Result<void> TableRead::read(const SyncObserver& observer) {
  const core::Diagnostics diagnostics(observer.diagnostics);
  std::unique_ptr<core::Steps> steps;
  if (!input_.steps.empty()) {
    FLEXI_TRY(steps, job_.compile_steps(input_.steps, diagnostics));
  }
  auto& rows = api_tables_.has_children(table_) ? api_tables_.parent_rows(table_) : spool_;
  if (cursor_) find_horizon();
  const auto bound = cursor_ ? cursor_->bound() : std::nullopt;
  auto condition = bound ? bound->condition() : std::string(core::kAllRows);
  if (!input_.condition.empty()) condition += " AND " + input_.condition;
  SpoolIntake intake({.spool = rows,
                      .steps = steps.get(),
                      .source_name = input_.origin.name,
                      .is_cancelled = observer.is_cancelled,
                      .on_progress = [&](std::int64_t count) { observer.progress(input_.name, count, false); },
                      .on_notice = observer.notice,
                      .on_filtered = std::bind_front(&TableRead::note_filtered, this),
                      .on_output = std::bind_front(&MaskWatch::observe_output, &mask_watch_),
                      .before_steps = exclusions(),
                      .after_steps = stamp(),
                      .condition = std::move(condition),
                      .prefers_order = steps || !job_.sink->traits().matches_rows,
                      .observer = this});
  intake.report_to(core::Diagnostics(item_paths_).about(input_.origin.name));
  if (input_.spellings) intake.respell(spelling_scope());
  intake_ = &intake;
  FLEXI_TRY(begin_api());
  FLEXI_TRY(const bool is_read, read_in_ranges(intake, bound));
  FLEXI_TRY(is_read ? core::ok() : drain(intake, observer));
  if (steps) steps->report_warnings();
  result_.read += intake.read_count();
  result_.filtered = intake.filtered_count();
  FLEXI_TRY(check_whole_source(*observer.diagnostics));
  FLEXI_TRY(reconcile_pages(intake, rows, observer));
  if (cursor_ && cursor_->has_lost_position())
    return core::with_code(kPositionLost,
                           core::conflict("the source no longer has a row at or after " + survey_.state.position));
  FLEXI_TRY(result_.read > 0 && rows.size() == 0 ? check_empty_result(*observer.diagnostics) : core::ok());
  FLEXI_TRY(input_.kind == SyncInput::Kind::database ? core::ok() : check_input());
  FLEXI_TRY(check_file_cursor());
  FLEXI_TRY(check_source_key());
  FLEXI_TRY(keep_guesses(intake));
  FLEXI_TRY(check_masks());
  FLEXI_TRY(check_exclusions(intake.removed_fields()));
  FLEXI_TRY(mask_watch_.finish(result_.is_partial));
  FLEXI_TRY(find_filtered_rows());
  FLEXI_TRY(all_keys_ ? read_all_keys(observer) : core::ok());
  return finish_api();
}

Result<bool> TableRead::read_in_ranges(const SpoolIntake& whole, const std::optional<tables::CursorBound>& bound) {
  if (job_.jobs == 1 || whole.parts().prefers_order) return false;
  FLEXI_TRY(auto conditions, source_->split(bound));
  if (conditions.empty()) return false;
  for (auto& condition : conditions) condition += " AND " + whole.parts().condition;
  RangeReads reads{*source_,      std::move(conditions),
                   whole.parts(), file_,
                   job_.jobs,     core::Diagnostics(observer_.diagnostics)};
  if (cursor_ || source_keys_ || !input_.decisions.masks.empty()) reads.observer = this;
  reads.is_selective = bound.has_value();
  FLEXI_TRY(result_.read, read_ranges(reads));
  return true;
}

/// An API continues at its last page, because a rate limit might never let it through all pages at once.
Result<void> TableRead::drain(SpoolIntake& intake, const SyncObserver& observer) {
  for (Retries retries(observer);;) {
    const auto earlier = intake.read_count();
    auto outcome = intake.read(*source_);
    if (outcome || input_.kind != SyncInput::Kind::api || intake.has_own_failure()) return outcome;
    if (intake.read_count() > earlier) retries.reset();
    if (!retries.pause_after(outcome.error())) return after_last_attempt(outcome.error());
  }
}

Result<void> TableRead::check_input() {
  auto files = files_.take_files();
  if (auto warning = result_.filtered > 0 ? find_unfilterable_file(files, input_.steps) : std::nullopt)
    observer_.diagnostics->accept(std::move(*warning));
  if (!may_have_rows()) return core::ok();
  const auto name = job_.sink->name_of(table_);
  const auto is_blank = [](const InputFile& file) { return file.columns.is_blank(); };
  if (result_.read == 0) std::erase_if(files, is_blank);
  rows::Schema old;
  for (const auto& column : survey_.columns) old.columns.push_back({.name = column});
  const auto read_old_rows = [&old](const VisitOldRow& visit) -> Result<void> {
    visit(rows::SampleRow::of(old).value);
    return core::ok();
  };
  FLEXI_TRY(const auto unrelated, find_unrelated_input(files, input_.steps, name, read_old_rows));
  if (unrelated) {
    const bool names_file = !unrelated->file.empty() && input_.kind == SyncInput::Kind::files;
    observer_.diagnostics->accept(unrelated->warning(names_file ? unrelated->file : input_.origin.name));
  }
  FLEXI_TRY(check_harmless(*observer_.diagnostics));
  if (result_.is_partial || input_.child) return core::ok();
  if (result_.read > 0 || survey_.rows == 0 || job_.options.is_forced || keeps_rows_) return core::ok();
  return core::conflict(input_.origin.name + " has no rows, which would empty " + name +
                        ". To allow that, add --force");
}

/// Several files may fill one table, so its forms hold for any source that does not replace it by force.
rows::ColumnSpellings::Scope TableRead::spelling_scope() const {
  auto scope = *input_.spellings;
  scope.keeps_rows = may_have_rows() && (keeps_rows_ || job_.options.partition.is_set());
  scope.keeps_dates = !input_.steps.empty();  // a filter would compare them as text
  const bool is_taken_over =
      job_.options.is_forced && !scope.keeps_rows && !survey_.state.origin.is_same(input_.origin);
  const bool was_dropped = !survey_.exists && survey_.state.run > 0;
  if (!was_dropped && !is_taken_over) scope.earlier = parse_forms(survey_.state.spellings);
  choose_new_columns(scope, survey_, !input_.steps.empty());
  return scope;
}

/// What these rows do not show stays as the last run has left it.
Result<void> TableRead::keep_guesses(const SpoolIntake& intake) {
  if (input_.spellings) {
    auto forms = intake.forms();
    forms.merge(spelling_scope().earlier);
    spellings_ = stored_forms(forms);
  }
  if (!input_.guesses_items) return core::ok();
  if (survey_.exists && survey_.state.origin.is_same(input_.origin)) items_ = survey_.state.items;
  FLEXI_TRY(job_.options.is_forced ? core::ok() : item_paths_->check_among(items_, input_.origin.name));
  if (result_.read > 0 && (items_.empty() || job_.options.is_forced)) items_ = item_paths_->paths();
  return core::ok();
}

FieldEdits TableRead::stamp() const {
  if (job_.options.stamp_field.empty()) return {};
  return {.added = FieldEdits::Constant{job_.options.stamp_field, began_at_, rows::Type::timestamptz}};
}

Result<void> TableRead::finish_columns(rows::SampleRow& sample) {
  if (spool_.size() == 0) {
    FLEXI_TRY(sample, FieldEditor(exclusions()).edit(sample_row()));
    FLEXI_TRY(sample, FieldEditor(stamp()).edit(sample));
  }
  if (!job_.options.partition.is_set()) return core::ok();
  auto lacks_column = PartitionRows(job_).apply(spool_, sample);
  if (!lacks_column) return core::invalid_argument(input_.name + ": " + lacks_column.error().message);
  adds_partition_ = lacks_column.value().value_or(survey_.state.adds_partition);
  return core::ok();
}

rows::SampleRow TableRead::sample_row() {
  const auto adds_no_column = [](auto& step) {
    return step.starts_with("where ") || step.starts_with("mask ") || step.starts_with("remove ");
  };
  if (!std::ranges::all_of(input_.steps, adds_no_column)) return {};
  auto table = schema_;
  if (!input_.local_path.empty() && table.columns.empty())
    if (const auto described = source_->describe()) table = described.value();
  std::erase_if(table.columns, [this](auto& column) { return has_name(input_.removed_fields, column.name); });
  auto sample = rows::SampleRow::of(table);
  // A mask decides the type of its column.
  std::erase_if(table.columns, [this](auto& column) { return has_name(input_.masks, column.name); });
  sample.schema = rows::SampleRow::of(table).schema;
  return sample;
}

void TableRead::complete(tables::SyncState& state) {
  state.spellings = spellings_;
  state.items = items_;
  state.excluded = excluded_fields_;
  state.key_types = types_of_key(schema_, state.key);
  state.masks.clear();
  for (const auto& field : input_.masks) {
    const bool is_unchecked = result_.read == 0 && (schema_.find(field) || has_name(survey_.state.masks, field));
    if (is_unchecked || masked_fields_.contains(field)) state.masks.push_back(field);
  }
  if (cursor_) state.position = cursor_->next_position(overlap_);
  if (cursor_) state.pending = cursor_->next_pending();
  state.overlap_ms = job_.overlap.count();
  if (api_cursor_) state.position = api_position_;
  const bool has_position = can_follow_ && !state.position.empty() && !state.key.empty();
  const bool stays_followed = delete_policy().is_followed() && (survey_.state.is_followed || result_.read == 0);
  state.is_followed = has_position || stays_followed;
}

void TableRead::suggest_partition(const tables::SyncChanges& changes) const {
  if (job_.options.partition.is_set() || survey_.state.run == 0 || !job_.sink->traits().matches_rows) return;
  const auto report = [this](const std::string& harm) {
    observer_.diagnostics->accept({"partition-suggested"_code, input_.name + ": " + harm,
                                   "to write only a part of the table, add --partition COLUMN=VALUE"});
  };
  const auto& last = survey_.state.origin;
  if (changes.deleted > changes.inserted && result_.filtered > 0 && delete_policy().has_new_rules())
    report("the rows that the new filter leaves out are deleted");
  const bool compares_versions = !input_.cursor.empty() && input_.kind == SyncInput::Kind::files;
  if (job_.options.keeps_rows && changes.updated > 0 && !last.is_same(input_.origin) && !compares_versions)
    report("rows that may have come from " + last.name + " are overwritten");
}

void TableRead::report_outdated_rows(std::int64_t count) const {
  if (count == 0) return;
  observer_.diagnostics->accept({"rows-outdated"_code,
                                 input_.name + ": " + std::to_string(count) +
                                     " of its rows are not written, because the stored ones have a higher " +
                                     input_.cursor,
                                 "if those are wrong, run once without --cursor"});
}

void TableRead::report_missing_columns(const tables::Names& names) const {
  if (names.empty()) return;
  observer_.diagnostics->accept({"column-missing"_code,
                                 input_.origin.name + ": its rows no longer have " + tables::comma_separated(names),
                                 "if a column was renamed, restore its name in a step"});
}

SyncedTable TableRead::result(tables::SyncChanges changes) const {
  auto table = result_;
  const bool is_further_partition = job_.options.partition.is_set() && !survey_.state.columns.empty();
  table.is_new = changes.is_created && !is_further_partition;
  suggest_partition(changes);
  report_outdated_rows(changes.outdated);
  report_missing_columns(changes.missing);
  changes.superseded += result_.changes.superseded;
  std::ranges::copy(result_.changes.remarks, std::back_inserter(changes.remarks));
  if (auto remark = remark_on_kept_rows(changes.kept); !remark.empty()) changes.remarks.push_back(std::move(remark));
  if (can_follow_ && changes.key.empty() && survey_.state.run == 0 && result_.read > 0)
    changes.remarks.emplace_back("without a --key, the cursor is not used, and each run replaces all rows");
  table.changes = std::move(changes);
  return table;
}

void TableRead::observe_record(const core::Record& record, const core::Origin& origin) {
  if (input_.kind != SyncInput::Kind::database) files_.observe_record(record, origin);
  if (input_.guesses_items) item_paths_->observe_record(origin.file);
  const auto row = rows::Row::of(record, origin);
  if (cursor_ && parser_.parse(row)) cursor_->observe(parser_.members());
  if (api_cursor_) api_cursor_->observe(renderer_.json(row));
  if (source_keys_) source_keys_->add(row);
  if (!input_.masks.empty()) observe_masks(row);
  mask_watch_.observe_input(row);
}

void TableRead::observe_header(std::string_view file, const core::FileHeader& header) {
  files_.observe_header(file, header);
  mask_watch_.observe_header(header);
  if (!schema_.columns.empty()) return;
  for (const auto& name : header) schema_.columns.push_back({.name = name});
}

}  // namespace flexi::engine
