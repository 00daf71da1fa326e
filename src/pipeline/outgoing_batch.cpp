// SPDX-License-Identifier: Apache-2.0
#include "pipeline/outgoing_batch.hpp"

#include <algorithm>

#include "core/source_hop.hpp"
#include "pipeline/shape.hpp"

namespace flexi::pipeline {

using core::Result;

core::Json payload_of(const core::Entry& entry) {
  return entry.is_payload ? core::Json{std::string(entry.record.value_bytes())} : drivers::wire::payload_of(entry.record);
}

core::Error located(core::Error error, const core::Entry& entry) {
  if (entry.location.line == 0) return error;
  auto file = entry.location.file;
  if (file.empty()) {
    file = core::source_in(entry.hops);
    for (const std::string_view prefix : {"file:", "//"})
      if (file.starts_with(prefix)) file.remove_prefix(prefix.size());
  }
  error.message = std::string(file == "-" ? "stdin" : file) + ":" + std::to_string(entry.location.line) + ": " + error.message;
  return error;
}

void OutgoingBatch::reset(std::string_view action, const DestinationSpec& destination, std::size_t capacity) {
  action_ = action;
  destination_ = &destination;
  records_.clear(), texts_.clear(), contents_.clear();
  if (!text_ids_.empty()) text_ids_ = {};
  records_.reserve(capacity);
  position_ids_.resize(capacity * core::PositionId::kDigits);
}

Result<OutgoingBatch::Added> OutgoingBatch::add(const core::Entry& entry, core::Offset offset) {
  if (!entry.defect.empty()) return core::invalid_argument(std::string(entry.defect));
  auto id = entry.text_id;
  if (id.empty()) {
    char* digits = position_ids_.data() + records_.size() * core::PositionId::kDigits;
    entry.position_id.write(digits);
    id = {digits, core::PositionId::kDigits};
  } else if (!text_ids_.insert(id).second) {
    return Added::repeated_id;
  }

  auto record = entry.record;
  if (entry.is_payload) {
    FLEXI_TRY(auto content, drivers::wire::content_of(payload_of(entry)));
    record = drivers::wire::view_of(contents_.emplace_back(std::move(content)), texts_.emplace_back());
  }
  if (const auto& shape = destination_->shape) {
    FLEXI_TRY(auto shaped, shape->evaluate(record, id, destination_->identity.label));
    if (!shaped.wanted) return Added::filtered;
    if (shaped.value) record.value = texts_.emplace_back(std::move(*shaped.value));
  }

  // A caller's key is unique only within its action, and two actions may share a destination.
  const auto scope = entry.key_scope.empty() ? action_ : entry.key_scope;
  const bool scoped = entry.id_from_caller && scope.size() + 1 + id.size() <= core::MessageId::kMaxBytes;
  records_.push_back({.record = record,
                      .id = scoped ? texts_.emplace_back(scope).append(".").append(id) : id,
                      .offset = offset,
                      .by_id = !entry.text_id.empty(),
                      .id_from_caller = entry.id_from_caller,
                      .is_csv_row = entry.is_csv_row,
                      .accepted_at = entry.accepted_at,
                      .message_id = id,
                      .hops = entry.hops});
  return Added::yes;
}

Result<void> OutgoingBatch::deliver(std::string_view writer) {
  if (records_.empty()) return core::ok();
  const auto& identity = destination_->identity;
  try {
    FLEXI_TRY(destination_->ordered->deliver({records_, action_, identity.label, writer}));
  } catch (const std::exception& exception) {
    auto error = core::internal("internal error", exception.what());
    error.sent = core::Sent::maybe;
    return error;
  }
  if (std::none_of(records_.begin(), records_.end(), [](auto& record) { return record.finished(); }))
    return core::unavailable(identity.display + " took no record");
  return core::ok();
}

}  // namespace flexi::pipeline
