// SPDX-License-Identifier: Apache-2.0
#include "engine/spool_intake.hpp"

#include <algorithm>
#include <vector>

#include "engine/retries.hpp"

namespace flexi::engine {

using core::Result;

namespace {

/// Most rows of files and APIs are only a value.
bool is_bare(const core::Record& record) { return record == core::Record{.value = record.value_bytes()}; }

rows::Row row_of_entry(const core::Entry& entry, const rows::RowMessage* message) {
  return {.value = entry.record.value_bytes(),
          .schema = entry.schema,
          .is_csv_row = entry.is_csv_row,
          .cell_format = entry.cell_format,
          .location = entry.location,
          .message = message};
}

rows::RowSpool::Rewrite respelling_by(rows::ColumnSpellings& spellings) {
  if (!spellings.respells()) return nullptr;
  return std::bind_front(&rows::ColumnSpellings::respell, &spellings);
}

}  // namespace

SpoolIntake::SpoolIntake(Parts parts) : parts_(std::move(parts)) {
  if (!parts_.before_steps.removed.empty()) input_editor_.emplace(parts_.before_steps);
  if (parts_.after_steps.added) output_editor_.emplace(parts_.after_steps);
}

/// An interrupted read of a database starts again.
core::ScanRequest SpoolIntake::scan_request() const {
  return {.condition = parts_.condition,
          .prefers_order = parts_.prefers_order,
          .omitted_columns = parts_.before_steps.removed,
          .may_resume = false};
}

rows::Row SpoolIntake::edit(FieldEditor& editor, const rows::Row& row) {
  auto edited = editor.edit(row);
  if (edited) return edited.value();
  fail_at(row.location, read_, std::move(edited).error());
  return row;
}

/// Steps get dates in a form that they can compare, but True and False as they are written.
void SpoolIntake::respell(rows::ColumnSpellings::Scope scope) {
  if (parts_.steps) {
    auto dates = scope;
    dates.has_booleans = scope.has_dates = false;
    dates.precedes_steps = true;
    before_steps_.emplace(dates);
  }
  before_spool_.emplace(scope);
}

rows::ColumnSpellings::Forms SpoolIntake::forms() const {
  rows::ColumnSpellings::Forms found;
  if (before_steps_) found = before_steps_->forms();
  if (before_spool_) found.merge(before_spool_->forms());
  return found;
}

Result<void> SpoolIntake::read(tables::TableScan& scan) {
  inputs_ = {};
  unpushed_ = 0;
  parts_.spool.discard_open_batch();
  const auto outcome = scan.run(*this);
  if (outcome && unpushed_ > 0) push({});
  if (outcome && !failure_ && !parts_.is_cancelled())
    if (const auto stored = finish_spellings(); !stored && !failure_) {
      failure_ = stored.error();
      failure_->message.insert(0, parts_.source_name + ": ");
    }
  if (failure_) return *failure_;
  // A source that is stopped reports success.
  if (parts_.is_cancelled()) return core::cancelled("the run was interrupted");
  return outcome;
}

void SpoolIntake::rewind() {
  checkpoint_.clear();
  is_drained_ = false;
}

/// A source leaves out only the empty lines, because it does not know that its lines are rows.
bool SpoolIntake::is_blank_between_objects(std::string_view value, const core::Origin& origin) {
  if (origin.location.line == 0 || !origin.names.empty() || value.empty()) return false;
  if (follows_object_ && value.find_first_not_of(" \t\r") == value.npos) return true;
  follows_object_ = value.front() == '{';
  return false;
}

bool SpoolIntake::add(const core::Record& record, const core::Origin& origin) {
  if (is_blank_between_objects(record.value_bytes(), origin)) return !failure_;
  if (parts_.observer) parts_.observer->observe_record(record, origin);
  if (!origin.defect.empty())
    fail_at(origin.location, read_ + unpushed_, core::invalid_argument(std::string(origin.defect)));
  const rows::RowMessage message{.record = record, .file = origin.file};
  auto row = rows::Row::of(record, origin);
  if (parts_.steps || !is_bare(record)) row.message = &message;
  if (input_editor_) row = edit(*input_editor_, row);
  if (before_steps_) before_steps_->observe(row);
  if (parts_.steps) add_input(row, read_ + unpushed_);
  else add_output(row);
  ++unpushed_;
  const auto bytes = parts_.steps ? inputs_.bytes() : parts_.spool.open_batch().bytes();
  return !failure_ && unpushed_ < std::int64_t{kMaxBatchRecords} && bytes.size() < kMaxBatchBytes;
}

void SpoolIntake::add_input(const rows::Row& row, std::int64_t position) {
  origin_.clear();
  if (!row.message->file.empty()) core::append_header(origin_, {.name = "file", .value = row.message->file});
  if (inputs_.empty()) inputs_.reserve(kMaxBatchBytes + kMaxBatchBytes / 16);
  auto record = row.message->record;
  if (record.value) record.value = row.value;
  inputs_.add({.record = record,
               .position_id = {.position = static_cast<std::uint64_t>(position)},
               .location = row.location,
               .is_csv_row = row.is_csv_row,
               .origin = {origin_},
               .cell_format = row.cell_format,
               .schema = row.schema});
}

void SpoolIntake::add_output(const rows::Row& row) {
  if (before_spool_) before_spool_->observe(row);
  if (output_editor_) add_to_spool(edit(*output_editor_, row));
  else add_to_spool(row);
}

/// Whether a row is packed depends on the earlier ones. Only a file has the same order, and so the same digest, in each
/// run.
void SpoolIntake::add_to_spool(const rows::Row& row) {
  const bool is_text_of_file = !row.is_packed() && row.location.line != 0 && !row.message;
  if (is_text_of_file) parts_.spool.add(packer_.pack(row), row.value.size());
  else parts_.spool.add(row);
}

bool SpoolIntake::push(std::string_view checkpoint) {
  if (failure_ || parts_.is_cancelled()) return false;
  const auto stored = parts_.steps ? pass_inputs() : store_outputs();
  read_ += std::exchange(unpushed_, 0);
  if (!stored && !failure_) failure_ = stored.error();
  if (!checkpoint.empty()) checkpoint_ = checkpoint;
  parts_.on_progress(read_);
  return !failure_;
}

Result<void> SpoolIntake::pass_inputs() {
  const bool must_wait = before_steps_ && before_steps_->may_respell();
  // The value that has cost a column its form says more than a step that fails because of that.
  if (auto checked = before_steps_ && !must_wait ? before_steps_->check_earlier_forms() : core::ok(); !checked) {
    checked.error().message.insert(0, parts_.source_name + ": ");
    return checked;
  }
  if (!must_wait && waiting_inputs_.size() == 0) return run_steps();
  FLEXI_TRY(set_inputs_aside());
  return must_wait ? core::ok() : release_inputs();
}

Result<void> SpoolIntake::set_inputs_aside() {
  const auto inputs = std::exchange(inputs_, {});
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    const auto entry = inputs[i];
    const rows::RowMessage message{.record = entry.record, .file = entry.origin.find("file").value_or("")};
    waiting_inputs_.add(row_of_entry(entry, &message));
  }
  return waiting_inputs_.flush();
}

Result<void> SpoolIntake::release_inputs() {
  const auto respell = respelling_by(*before_steps_);
  FLEXI_TRY(waiting_inputs_.drain([&](const rows::Row& row) -> Result<void> {
    add_input(respell ? respell(row).value_or(row) : row, finished_ + std::ssize(inputs_));
    const bool is_full = inputs_.size() == kMaxBatchRecords || inputs_.bytes().size() >= kMaxBatchBytes;
    return is_full ? run_steps() : core::ok();
  }));
  return run_steps();
}

Result<void> SpoolIntake::run_steps() {
  const auto inputs = std::exchange(inputs_, {});
  if (failure_) return *failure_;
  if (parts_.is_cancelled()) return core::cancelled("the run was interrupted");
  const auto first = finished_;
  std::vector<core::Entry> entries;
  while (!failure_ && finished_ - first < std::ssize(inputs)) {
    entries.clear();
    const auto next = static_cast<std::size_t>(finished_ - first);
    for (auto i = next; i < std::min(inputs.size(), next + parts_.steps->max_inputs()); ++i)
      entries.emplace_back(inputs[i]).accepted_at = began_at_;
    FLEXI_TRY(parts_.steps->run(entries, *this));
    FLEXI_TRY(parts_.spool.open_batch().bytes().size() < kMaxBatchBytes ? core::ok() : store_outputs());
  }
  return store_outputs();
}

Result<void> SpoolIntake::store_outputs() {
  const bool must_wait = before_spool_ && before_spool_->may_respell();
  if (must_wait) parts_.spool.hold();
  FLEXI_TRY(parts_.spool.flush());
  return must_wait || !before_spool_ ? core::ok() : release_outputs();
}

Result<void> SpoolIntake::release_outputs() { return parts_.spool.release(respelling_by(*before_spool_)); }

Result<void> SpoolIntake::finish_spellings() {
  const auto judge = [this](const rows::ColumnSpellings& spellings) -> Result<void> {
    FLEXI_TRY(spellings.check_earlier_forms());
    for (const auto& note : spellings.notes()) diagnostics().report(note);
    return core::ok();
  };
  if (before_steps_) {
    FLEXI_TRY(judge(*before_steps_));
    FLEXI_TRY(release_inputs());
  }
  if (!before_spool_ || failure_) return core::ok();
  FLEXI_TRY(judge(*before_spool_));
  return release_outputs();
}

bool SpoolIntake::finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) {
  while (page_outputs_.size() < page_inputs_.size() && page_inputs_[page_outputs_.size()] <= finished_)
    page_outputs_.push_back(produced_);
  produced_ += std::ssize(outputs);
  ++finished_;
  filtered_ += outputs.empty();
  if (outputs.empty()) parts_.on_filtered(row_of_entry(input, nullptr));
  for (const auto& output : outputs) {
    const rows::RowMessage message{.record = output.record};
    parts_.on_output({.value = output.record.value_bytes()});
    add_output({.value = output.record.value_bytes(),
                .schema = output.schema,
                .is_csv_row = output.is_csv_row,
                .cell_format = input.cell_format,
                .location = input.location,
                .message = is_bare(output.record) ? nullptr : &message});
  }
  return true;
}

void SpoolIntake::reject(const core::Entry& input, core::Error error) {
  fail_at(input.location, finished_, std::move(error));
  ++finished_;
}

void SpoolIntake::fail_at(const core::Location& location, std::int64_t row, core::Error error) {
  if (failure_) return;
  const auto place = parts_.spool.place_of(location, static_cast<std::uint64_t>(row));
  error.message.insert(0, (!place.contains(':') ? parts_.source_name + ": " : "") + place + ": ");
  failure_ = std::move(error);
}

bool SpoolIntake::sleep(std::chrono::milliseconds time) {
  return sleep_unless([this] { return stopping(); }, time);
}

void SpoolIntake::report_caught_up() {
  push({});
  is_drained_ = true;
}

void SpoolIntake::report_partial_failure(std::string_view reason) {
  if (!reason.empty() && !failure_) failure_ = core::invalid_argument(std::string(reason));
}

}  // namespace flexi::engine
