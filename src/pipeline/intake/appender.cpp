// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/appender.hpp"

#include <utility>

#include "pipeline/ids.hpp"
#include "pipeline/rendered_batch.hpp"

namespace flexi::pipeline {

namespace {

/// Smaller batches are merged, because a row and its index entries cost more than the copy.
constexpr std::size_t kMinSharedBytes = 64 << 10;

void count_held(core::Transaction& transaction, const core::HeldRow& row, std::int64_t sign) {
  auto& counts = transaction.change(row.cursor).added;
  counts.held_bytes += sign * std::ssize(row.entry);
  if (row.state == core::HeldRow::State::delayed) counts.delayed += sign;
  if (row.state == core::HeldRow::State::dead) counts.dead += sign;
  if (row.state == core::HeldRow::State::discarded && sign > 0) counts.discarded += 1;  // the count outlives the row
}

void add_context(core::Entry& entry, const core::BatchRow& batch) {
  if (entry.accepted_at == core::Timestamp{}) entry.accepted_at = batch.appended_at;
  if (entry.hops.empty()) entry.hops = batch.hops;
}

}  // namespace

core::Entry with_context(core::Entry entry, const core::BatchRow& batch) {
  add_context(entry, batch);
  return entry;
}

core::Entry entry_of(const core::BatchRow& batch, std::size_t index) {
  auto entry = rendered(*batch.batch)[index];
  add_context(entry, batch);
  return entry;
}

core::Entry stored_entry_of(const core::BatchRow& batch, std::size_t index) {
  auto entry = (*batch.batch)[index];
  add_context(entry, batch);
  return entry;
}

void hold(core::Transaction& transaction, core::HeldRow row) {
  count_held(transaction, row, 1);
  transaction.held.push_back(std::move(row));
}

void release(core::Transaction& transaction, const core::HeldRow& row) {
  count_held(transaction, row, -1);
  transaction.released.push_back(row.serial);
}

Appender::Appender(Flow& flow, core::Transaction& transaction)
    : flow_(flow), transaction_(transaction), flow_row_(flow.row()), now_(flow.environment().scheduler.now()) {}

core::Offset Appender::add(const core::Entry& entry, std::uint64_t digest, const Targets& targets,
                           std::string_view hops) {
  auto& batch = open_batch(targets, hops);
  const auto offset = row_.first + batch.size();
  batch.add(entry);
  if (entry.text_id.empty()) spans_.add(entry.position_id.position);
  else
    transaction_.keys.push_back({.flow = flow_row_.id,
                                 .offset = offset,
                                 .id = std::string(entry.text_id),
                                 .digest = digest,
                                 .targets = targets,
                                 .at = now_,
                                 .expires_at = entry.expires_at});
  // So that its input finds it.
  if (!entry.text_id.empty() && !entry.input_id.empty()) spans_.add(output_position(entry.input_id));
  return offset;
}

void Appender::add_batch(std::shared_ptr<const core::Batch> batch, const Spans& spans, const Targets& targets,
                         std::string_view hops) {
  if (batch->empty()) return;
  if (batch->bytes().size() >= kMinSharedBytes) {
    begin_row(std::move(batch), targets, hops);
  } else {
    auto& merged = open_batch(targets, hops);
    for (std::size_t i = 0; i < batch->size(); ++i) merged.add((*batch)[i]);
  }
  for (const auto [low, high] : spans.all()) {
    spans_.add(low);
    spans_.add(high);
  }
}

void Appender::add_unwritten(std::shared_ptr<const core::Batch> batch, std::string locator, const Targets& targets,
                             std::string_view hops) {
  begin_row(std::move(batch), targets, hops);
  row_.locator = std::move(locator);
}

void Appender::set_time(core::Timestamp time) {
  end_row();
  now_ = time;
}

core::Offset Appender::close_row() {
  end_row();
  return flow_row_.end;
}

core::Result<void> Appender::add_again(core::Entry entry, core::RowId cursor, std::optional<std::uint64_t> digest) {
  if (!digest && !entry.text_id.empty()) {
    FLEXI_TRY(const auto keys, flow_.environment().journal.find_keys(flow_.id(), {&entry.text_id, 1}));
    if (!keys.empty()) digest = keys.back().digest;
  }
  if (!digest)
    digest = entry.is_payload ? payload_digest(core::Json{std::string(entry.record.value_bytes()), true})
                              : payload_digest(entry.record);
  const auto id = entry.id();
  entry.text_id = id;
  entry.expires_at = {};
  add(entry, *digest, {cursor});
  return core::ok();
}

void Appender::add_key(std::string id, std::uint64_t digest) {
  held_keys_.push_back({.flow = flow_row_.id, .id = std::move(id), .digest = digest, .at = now_});
}

core::Batch& Appender::open_batch(const Targets& targets, std::string_view hops) {
  if (!open_ || row_.targets != targets || row_.hops != hops || open_->size() >= kMaxBatchRecords ||
      open_->bytes().size() >= kMaxBatchBytes) {
    auto batch = std::make_shared<core::Batch>();
    begin_row(batch, targets, hops);
    open_ = std::move(batch);
  }
  return *open_;
}

void Appender::begin_row(std::shared_ptr<const core::Batch> batch, const Targets& targets, std::string_view hops) {
  end_row();
  row_ = {.flow = flow_row_.id,
          .first = flow_row_.end,
          .targets = targets,
          .appended_at = now_,
          .hops = std::string(hops),
          .batch = std::move(batch)};
}

void Appender::end_row() {
  if (!row_.batch) return;
  auto row = std::exchange(row_, {});
  const auto spans = std::exchange(spans_, {});
  open_.reset();
  flow_row_.end = row.end = row.first + row.batch->size();
  row.bytes = std::ssize(row.batch->bytes());
  if (row.targets.empty()) return untargeted_.push_back(std::move(row));

  flow_row_.bytes += row.bytes;
  for (const auto target : row.targets) {
    auto& change = transaction_.change(target);
    change.added.pending += std::ssize(*row.batch);
    change.added.pending_bytes += row.bytes;
    change.end = row.end;
  }
  for (const auto [low, high] : spans.all()) transaction_.spans.push_back({row.flow, row.first, low, high});
  transaction_.batches.push_back(std::move(row));
}

std::vector<core::BatchRow> Appender::finish() {
  end_row();
  for (auto& key : held_keys_) {
    key.offset = flow_row_.end++;
    transaction_.keys.push_back(std::move(key));
  }
  transaction_.flows.push_back(flow_row_);
  return std::move(untargeted_);
}

}  // namespace flexi::pipeline
