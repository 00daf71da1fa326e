// SPDX-License-Identifier: Apache-2.0
// The part of SourceReader that gives records their ids, and collects them in the open batch.
#include <algorithm>
#include <utility>

#include "core/diagnostics.hpp"
#include "pipeline/cluster/parts.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/intake/batch_locator.hpp"
#include "pipeline/intake/kept_origin.hpp"
#include "pipeline/intake/source_reader.hpp"

namespace flexi::pipeline {

namespace {

/// A full batch while requests share the journal's commits.
constexpr std::size_t kContendedBatchBytes = 64 << 10;
/// A record with a text id costs an index entry, which takes about as long to commit as this many bytes.
constexpr std::size_t kIndexEntryCost = 512;

std::size_t commit_cost(const core::Batch& batch, bool has_text_ids) {
  return batch.bytes().size() + (has_text_ids ? batch.size() * kIndexEntryCost : 0);
}

}  // namespace

/// Each waiting batch holds a checkpoint, which for a large folder may be larger than its records.
std::size_t SourceReader::waiting_cost(const SourceBatch& batch) {
  constexpr std::size_t kLargeCheckpointBytes = 64 << 10;
  const auto checkpoint = batch.source.checkpoint.size();
  return commit_cost(*batch.batch, batch.has_text_ids) + (checkpoint < kLargeCheckpointBytes ? 0 : checkpoint);
}

void SourceReader::begin_batch() {
  const auto last_bytes = batch_ ? std::min(batch_->bytes().size(), kMaxBatchBytes) : 0;
  batch_ = std::make_shared<core::Batch>();
  batch_->reserve(last_bytes + last_bytes / 16);
  open_ = {.batch = batch_};
  batch_limit_ = 0;
  batch_checksum_ = 0;
  if (part_locator_) part_locator_ = PartLocator{.source = root_of(row_.id)};
  // A source without positions, such as syslog over UDP, may lose what it leaves waiting.
  const bool must_yield = !partition_.empty() && environment_.journal.is_contended();
  max_batch_bytes_ = environment_.journal.space().fit_bytes(must_yield ? kContendedBatchBytes : kMaxBatchBytes);
}

void SourceReader::measure_open_batch() {
  if (batch_->empty()) return;
  const auto records = batch_->size() + open_.redeliveries;
  const bool is_at_limit = records >= batch_limit_ || commit_cost(*batch_, open_.has_text_ids) >= max_batch_bytes_;
  observe_batch(records, is_at_limit, (*batch_)[batch_->size() - 1].record.event_time);
}

std::size_t SourceReader::records_until_limit() const {
  return spec_.limit == 0 ? kMaxBatchRecords : spec_.limit - std::min(spec_.limit, pushed_);
}

std::string SourceReader::text_id_of(const core::Record& record, const core::Origin& origin) const {
  if (!spec_.id_field.empty() && origin.defect.empty())
    if (const auto text = id_field_text(record, spec_.id_field); !text.empty())
      return digest_id({flow_row_.first_action, text});
  if (origin.dedup_key.empty() || !(origin.partition.empty() || needs_dedup_keys())) return {};
  return origin_digest_id(row_.first_action, row_.first_display, origin,
                          origin.stable_form ? *origin.stable_form : record);
}

void SourceReader::extend(core::Entry& entry, const core::Origin& origin) {
  const auto keep = [this](std::string_view name, std::string_view value) {
    if (!value.empty()) core::append_header(origin_, {.name = name, .value = value});
  };
  origin_.clear();
  if (spec_.origin.file) keep("file", origin.file);
  if (spec_.origin.topic) keep("topic", origin.topic);
  if (spec_.origin.sender) keep("sender", origin.sender);
  keep("host", spec_.origin.host);
  add_null_origins(origin_, spec_.origin.names);
  entry.origin.encoded = origin_;
  entry.is_control = origin.is_control;
  entry.has_cells = origin.has_cells;
  if (!origin.schema.empty()) entry.schema = origin.schema;
  entry.cell_format = origin.cell_format;
}

void SourceReader::add_cells(std::string_view row, const core::Origin& origin) {
  const core::PositionId id{.position = partition_base_ + origin.sequence, .checksum = partition_base_};
  open_.spans.add(id.position);
  const bool is_added = batch_->extend_cell_run(origin.schema, id, row);
  if (is_added) return;
  core::Entry entry{.record = {.value = row}, .position_id = id};
  extend(entry, origin);
  batch_->add(entry);
}

void SourceReader::add_entry(const core::Record& record, const core::Origin& origin) {
  const bool has_position = !origin.partition.empty();
  core::Entry entry{
      .record = record, .location = origin.location, .is_csv_row = origin.is_csv_row, .defect = origin.defect};
  extend(entry, origin);
  open_.control_events += origin.is_control;
  if (!has_position) entry.position_id = position_id(next_unnumbered_++, 0, record);
  else
    entry.position_id =
        position_id(partition_base_, origin.sequence, origin.stable_form ? *origin.stable_form : record);
  batch_checksum_ = BatchLocator::extend(batch_checksum_, entry.position_id);

  if (has_position && (filter_ ? !filter_->add(entry.position_id) : former_group_.contains(entry.position_id, row_))) {
    ++open_.redeliveries;
  } else if (const auto text_id = text_id_of(record, origin); text_id.empty()) {
    open_.spans.add(entry.position_id.position);
    if (part_locator_) part_locator_->add(partition_, partition_base_, entry.position_id);
    batch_->add(entry);
  } else {
    entry.text_id = text_id;
    // Destinations search for a record that may have been delivered from the time when it was first read.
    if (const auto read_before = in_doubt_.find(text_id); read_before != in_doubt_.end())
      entry.accepted_at = read_before->second;
    open_.has_text_ids = true;
    batch_->add(entry);
  }
}

bool SourceReader::add(const core::Record& record, const core::Origin& origin) {
  if (auto* observer = input_observer()) observer->observe_record(record, origin);
  if (batch_limit_ == 0) {
    const auto used = deferred_.empty() ? flow_.quota().messages : 0;
    // Narrow cells would not fill the larger batches of a long snapshot.
    const bool takes_more = origin.has_cells && max_batch_bytes_ > kMaxBatchBytes;
    const std::int64_t most = takes_more ? 3 * kMaxBatchRecords : kMaxBatchRecords;
    batch_limit_ = std::clamp<std::int64_t>(flow_.limits().max_messages - used, 1, most);
  }
  const bool has_position = !origin.partition.empty();
  if (has_position && origin.partition != partition_) {
    partition_ = origin.partition;
    partition_base_ = partition_base(row_.id_seed, partition_);
    continues_partition_ = false;
  }
  open_.has_positions &= has_position;
  if (origin.has_cells) add_cells(record.value_bytes(), origin);
  else add_entry(record, origin);
  complete_ |= spec_.limit != 0 && batch_->size() >= records_until_limit();
  return !complete_ && batch_->size() + open_.redeliveries < batch_limit_ &&
         commit_cost(*batch_, open_.has_text_ids) < max_batch_bytes_;
}

std::string SourceReader::locate_batch() const {
  if (spec_.is_divisible) return locate_part_batch();
  if (!spec_.is_rereadable || !continues_partition_ || !is_full(*batch_)) return {};
  const bool has_plain_entries = open_.has_positions && !open_.has_text_ids && spec_.origin == KeptOrigin();
  const bool saves_space = row_.checkpoint.size() < batch_->bytes().size() / 8;
  if (!has_plain_entries || !saves_space) return {};
  const auto first = (*batch_)[0], last = (*batch_)[batch_->size() - 1];
  const BatchLocator locator{
      .source = row_.id,
      .partition_base = partition_base_,
      .first_position = first.position_id.position,
      .checksum = batch_checksum_,
      .first_line = first.location.line,
      .last_line = last.location.line,
      .file = std::string(first.location.file),
      .settings = spec_.settings,
      .checkpoint = row_.checkpoint};
  return locator.encode();
}

DeferredBatches::Item SourceReader::close_batch(std::string_view checkpoint) {
  open_.locator = locate_batch();
  continues_partition_ = !batch_->empty() && !checkpoint.empty();
  pushed_ += batch_->size();
  if (filter_) open_.seen = filter_->take_changes();
  DeferredBatches::Item item{.content = std::exchange(open_, {}), .checkpoint = std::string(checkpoint)};
  begin_batch();
  return item;
}

}  // namespace flexi::pipeline
