// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/outgoing_batch.hpp"

#include <algorithm>

#include "core/destination_traits.hpp"
#include "core/diagnostics.hpp"
#include "core/sequential_access.hpp"
#include "core/source_hop.hpp"
#include "pipeline/steps/shape.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

void copy_attributes(const core::Entry& entry, core::Outgoing& outgoing) {
  outgoing.by_id = !entry.text_id.empty();
  outgoing.id_from_caller = entry.id_from_caller;
  outgoing.is_csv_row = entry.is_csv_row;
  outgoing.accepted_at = entry.accepted_at;
  outgoing.hops = entry.hops;
  outgoing.is_control = entry.is_control;
}

}  // namespace

core::Json payload_of(const core::Entry& entry) {
  return entry.is_payload ? core::Json{std::string(entry.record.value_bytes())}
                          : drivers::wire::payload_of(entry.record);
}

core::Error located(core::Error error, const core::Entry& entry) {
  if (entry.location.line == 0) return error;
  auto file = entry.location.file;
  if (file.empty()) {
    file = core::source_in(entry.hops);
    for (const std::string_view prefix : {"file:", "//"})
      if (file.starts_with(prefix)) file.remove_prefix(prefix.size());
  }
  error.message =
      std::string(file == "-" ? "stdin" : file) + ":" + std::to_string(entry.location.line) + ": " + error.message;
  return error;
}

Result<void> unwrap(core::Entry& entry, Texts& texts) {
  if (!entry.defect.empty()) return core::invalid_argument(std::string(entry.defect));
  if (!entry.is_payload) return core::ok();
  FLEXI_TRY(auto content, drivers::wire::content_of(payload_of(entry)));
  auto& record = entry.record = drivers::wire::view_of(content, texts.emplace_back());
  record.value = texts.emplace_back(std::move(content.bytes));
  record.content_type = texts.emplace_back(std::move(content.type));
  if (record.key) record.key = texts.emplace_back(std::move(content.key));
  entry.is_payload = false;
  return core::ok();
}

void OutgoingBatch::reset(std::string_view action, const DestinationSpec& destination, std::size_t capacity) {
  action_ = action;
  destination_ = &destination;
  records_.clear();
  texts_.clear();
  if (!text_ids_.empty()) text_ids_ = {};
  records_.reserve(capacity);
  position_ids_.resize(std::max(position_ids_.size(), capacity * core::PositionId::kDigits));
}

Result<OutgoingBatch::Added> OutgoingBatch::add(const core::Entry& entry, core::Offset offset) {
  if (!entry.defect.empty()) return core::invalid_argument(std::string(entry.defect));
  if (entry.is_control && !(destination_->ordered && destination_->ordered->takes_control_events()))
    return Added::filtered;
  if (entry.has_cells) {
    auto& row = records_.emplace_back();
    row.record.value = entry.record.value;
    row.offset = offset;
    row.accepted_at = entry.accepted_at;
    row.schema = entry.schema;
    row.has_cells = true;
    return Added::yes;
  }
  auto id = entry.text_id;
  if (id.empty()) {
    char* digits = position_ids_.data() + records_.size() * core::PositionId::kDigits;
    core::expect_writes_after(digits, core::PositionId::kDigits);
    entry.position_id.write(digits);
    id = {digits, core::PositionId::kDigits};
  } else if (!text_ids_.insert(id).second) {
    return Added::repeated_id;
  } else if (!records_.empty() && !records_.back().by_id && core::PositionId::parse(entry.input_id)) {
    // An input that is replayed through the steps may repeat an output that is still waiting.
    return Added::repeated_id;
  }

  auto record = entry.record;
  std::string_view target;
  if (!entry.is_control && (entry.is_payload || destination_->shape || destination_->target)) {
    auto plain = entry;
    FLEXI_TRY(unwrap(plain, texts_));
    const std::string_view label = destination_->identity.label;
    FLEXI_TRY(const auto shaped,
              destination_->shape ? destination_->shape->evaluate(plain, label, texts_) : std::optional(plain.record));
    if (!shaped) return Added::filtered;
    record = *shaped;
    if (destination_->target) {
      FLEXI_TRY(auto rendered, destination_->target->render(plain, label.substr(0, label.find('@'))));
      target = texts_.emplace_back(std::move(rendered));
    }
  }
  if (const auto& ordered = destination_->ordered; entry.is_copy && ordered && ordered->overwrites_by_key())
    ordered->diagnostics().report("replay-overwrites"_code, "a replayed message overwrites later changes of its key",
                                  "If there were any, send the current values again");
  // A caller's key is unique only within its action, and two actions may share a destination.
  const auto scope = entry.key_scope.empty() ? action_ : entry.key_scope;
  const bool scoped = entry.id_from_caller && scope.size() + 1 + id.size() <= core::MessageId::kMaxBytes;
  const bool may_reshape = destination_->shape && destination_->shape->reshapes();
  const bool keeps_schema = !entry.schema.empty() && (!may_reshape || record.value == entry.record.value);
  auto& outgoing = records_.emplace_back();
  core::expect_writes_after(outgoing);
  outgoing.record = record;
  outgoing.id = scoped ? texts_.emplace_back(scope).append(".").append(id) : id;
  outgoing.offset = offset;
  outgoing.message_id = id;
  outgoing.cell_format = destination_->cell_format ? destination_->cell_format(entry) : entry.cell_format;
  outgoing.target = target;
  outgoing.schema = keeps_schema ? entry.schema : "";
  copy_attributes(entry, outgoing);
  return Added::yes;
}

Result<void> OutgoingBatch::deliver(std::string_view writer) {
  if (records_.empty()) return core::ok();
  const auto& identity = destination_->identity;
  const auto checkpoint = destination_->target ? destination_->ordered->checkpoint() : "";
  try {
    FLEXI_TRY(destination_->ordered->deliver({records_, destination_->owner.empty() ? action_ : destination_->owner,
                                              identity.label, writer}));
  } catch (const std::exception& exception) {
    auto error = core::internal("internal error", exception.what());
    error.sent = core::Sent::maybe;
    return error;
  }
  if (destination_->target && destination_->ordered->checkpoint() != checkpoint) return core::ok();
  if (destination_->ordered->takes_control_events()) return core::ok();  // a migration may take many deliveries
  if (dynamic_cast<core::LongDeliveries*>(destination_->ordered.get())) return core::ok();
  if (std::none_of(records_.begin(), records_.end(),
                   [](auto& record) { return record.finished() || record.must_split; }))
    return core::unavailable(identity.display + " accepted no message");
  return core::ok();
}

}  // namespace flexi::pipeline
