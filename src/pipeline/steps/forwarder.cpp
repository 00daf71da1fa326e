// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/forwarder.hpp"

#include <array>
#include <utility>

#include "pipeline/ids.hpp"
#include "pipeline/intake/appender.hpp"

namespace flexi::pipeline {

Forwarder::Forwarder(const DestinationSpec& spec, const std::string& action)
    : into_(spec.into), is_steps_(spec.steps != nullptr), producer_(is_steps_ ? action : action + "@" + spec.action) {}

void Forwarder::add(const core::Entry& input, std::size_t index, const core::Steps::Output& output) {
  // An input that may come again under its id gives outputs that destinations recognise by theirs.
  const bool by_id = !input.text_id.empty();
  std::array<char, core::PositionId::kDigits> digits{};
  if (!by_id) input.position_id.write(digits.data());
  core::Entry entry{.record = output.record,
                    .location = input.location,
                    .is_csv_row = output.is_csv_row,
                    .origin = input.origin,
                    .cell_format = output.is_csv_row ? input.cell_format : "",
                    .input_id = by_id ? input.text_id : std::string_view(digits.data(), digits.size()),
                    .schema = output.schema,
                    .is_control = input.is_control,
                    .accepted_at = input.accepted_at,
                    .traceparent = input.traceparent,
                    .caller = input.caller,
                    .hops = by_id ? input.hops : ""};
  entry.position_id = {by_id ? output_position(input.text_id) : input.position_id.position,
                       output_checksum(producer_, entry.input_id, 0, output.record)};
  // Only equal outputs are numbered, so that one keeps its id if changed steps add or drop others.
  if (index == 0) first_checksum_ = entry.position_id.checksum;
  if (index == 1) occurrences_ = {{first_checksum_, 1}};
  if (const auto earlier = index == 0 ? 0 : occurrences_[entry.position_id.checksum]++; earlier > 0)
    entry.position_id.checksum = output_checksum(producer_, entry.input_id, earlier, output.record);
  if (by_id) {
    entry.position_id.write(digits.data());
    entry.text_id = {digits.data(), digits.size()};
  }

  add_entry(entry, by_id ? "" : input.hops);
}

void Forwarder::add_cells(const core::Entry& input, core::CellSteps::Cells cells) {
  std::array<char, core::PositionId::kDigits> digits{};
  input.position_id.write(digits.data());
  const std::string_view input_id(digits.data(), digits.size());
  add_entry({.record = {.value = cells.row},
             .position_id = {input.position_id.position, output_seed(producer_, input_id, 0)},
             .origin = input.origin,
             .input_id = input_id,
             .schema = cells.layout,
             .has_cells = true,
             .accepted_at = input.accepted_at},
            input.hops);
}

void Forwarder::add_entry(const core::Entry& entry, std::string_view hops) {
  const bool by_id = !entry.text_id.empty();
  const auto fits = [&](const Part& part) {
    return part.has_text_ids == by_id && part.hops == hops && part.batch->size() < kMaxBatchRecords &&
           part.batch->bytes().size() < kMaxBatchBytes;
  };
  if (parts_.empty() || !fits(parts_.back()))
    parts_.push_back({.batch = std::make_shared<core::Batch>(), .hops = std::string(hops), .has_text_ids = by_id});
  auto& part = parts_.back();
  // Doubling would end at twice the size of a full batch.
  if (part.batch->bytes().size() > kMaxBatchBytes / 4) part.batch->reserve(kMaxBatchBytes + kMaxBatchBytes / 16);
  part.batch->add(entry);
  if (!by_id) part.spans.add(entry.position_id.position);
  size_ += 1;
  bytes_ += part.batch->entry_bytes(part.batch->size() - 1);
}

void Forwarder::take(Forwarder& later) {
  for (auto& part : std::exchange(later.parts_, {})) parts_.push_back(std::move(part));
  size_ += std::exchange(later.size_, 0);
  bytes_ += std::exchange(later.bytes_, 0);
}

void Forwarder::append(Appender& appender, core::Transaction& transaction, const Targets& targets) const {
  for (const auto& part : parts_) {
    if (!part.has_text_ids) appender.add_batch(part.batch, part.spans, targets, part.hops);
    for (std::size_t i = 0; part.has_text_ids && i < part.batch->size(); ++i) {
      const auto entry = (*part.batch)[i];
      appender.add(entry, payload_digest(entry.record), targets);
    }
  }
  for (const auto target : targets) transaction.change(target).added.accepted += static_cast<std::int64_t>(size_);
}

core::Result<void> Forwarder::commit(Flow& from, core::Transaction& transaction) const {
  if (parts_.empty()) return from.commit(transaction);
  const auto& environment = from.environment();
  const auto writes = into_->lock_writes();
  std::unique_ptr<core::SharedJournal::Lock> lock;
  if (environment.shared) {
    const std::array flows{into_->id(), from.id()};
    FLEXI_TRY(lock, environment.shared->lock(std::span(flows).first(is_steps_ ? 1 : 2)));
    into_->apply({}, lock->state);
  }
  const auto targets = is_steps_ ? into_->destination_cursors() : into_->input_cursors();
  if (targets.empty()) return core::unavailable(into_->row().action + " has no destination");

  Appender appender(*into_, transaction);
  append(appender, transaction, targets);
  appender.finish();
  FLEXI_TRY(const auto changed, environment.commit(transaction));
  into_->apply(transaction, changed);
  if (into_ != &from) from.apply(transaction, changed);
  return core::ok();
}

}  // namespace flexi::pipeline
