// SPDX-License-Identifier: Apache-2.0
#include "pipeline/admin/receipts.hpp"

#include <algorithm>

#include "core/rereadable_source.hpp"
#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/intake/appender.hpp"
#include "pipeline/progress.hpp"
#include "pipeline/rendered_batch.hpp"

namespace flexi::pipeline {

using core::Receipt;
using core::Result;

namespace {

Disposition held_disposition(const core::HeldRow& row) {
  using Held = core::HeldRow::State;
  const auto state = row.state == Held::delayed ? Receipt::State::queued
                     : row.state == Held::dead  ? Receipt::State::dead_lettered
                                                : Receipt::State::discarded;
  return {row.cursor,
          {.state = state, .reason = row.reason, .attempts = static_cast<unsigned>(row.attempts), .at = row.at},
          nullptr,
          row.entry};
}

/// Dead and moved records have no state here: their held row, or their next occurrence, has it.
Receipt::State state_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::delivered: return Receipt::State::stored;
    case Outcome::filtered: return Receipt::State::filtered;
    case Outcome::expired: return Receipt::State::expired;
    case Outcome::discarded: return Receipt::State::discarded;
    default: return Receipt::State::unknown;
  }
}

Result<Receipt> journal_receipt(Flow& flow, const core::CursorRow& cursor, const core::KeyRow& key) {
  const auto offset = key.offset;
  if (flow.waiters().is_abandoned(offset)) return Receipt{.state = Receipt::State::discarded};
  FLEXI_TRY(const auto delivery, flow.environment().journal.find_delivery(flow.id(), cursor.id, offset));
  if (delivery) {
    const auto run = OutcomeRuns::at(delivery->outcomes, offset - delivery->first);
    return Receipt{.state = state_of(run.outcome),
                   .reason = std::string(run.reason),
                   .attempts = static_cast<unsigned>(run.attempts),
                   .at = delivery->at};
  }
  const auto progress = Progress::decode(cursor.progress);
  if (!progress.is_unfinished(offset)) return Receipt{};
  if (key.expires_at == core::KeyRow::kAbandoned) return Receipt{.state = Receipt::State::discarded};
  Receipt receipt{.state = Receipt::State::queued};
  if (const auto* pending = progress.find(offset)) {
    receipt.attempts = static_cast<unsigned>(pending->failures.attempts);
    receipt.reason = pending->failures.reason;
    receipt.at = pending->failures.retry_at;
  }
  if (!cursor.paused.empty()) {
    receipt.reason = "paused: " + cursor.paused;
    receipt.at = {};
  }
  if (cursor.parked) {
    receipt.reason = "parked: its destination is no longer configured (see `flexiconnect backlog list`)";
    receipt.at = {};
  }
  return receipt;
}

/// If the batch was trimmed, the next one may be unwritten.
Result<std::shared_ptr<const core::BatchRow>> read_retained(const Flow& flow, core::Offset offset) {
  auto row = flow.read(offset);
  if (!row && row.error().code == core::kUnwrittenBatch) return std::shared_ptr<const core::BatchRow>();
  return row;
}

/// Position ids have no index entries, so the batches that may contain one are scanned.
Result<void> add_scanned_occurrences(Flow& flow, core::PositionId id, std::span<const core::SpanRow> spans,
                                     std::vector<core::KeyRow>& occurrences) {
  for (const auto& span : spans) {
    if (span.flow != flow.id()) continue;
    FLEXI_TRY(const auto row, read_retained(flow, span.batch));
    for (std::size_t i = 0; row && i < row->batch->size(); ++i)
      if (rendered(*row->batch)[i].position_id == id)
        occurrences.push_back({.offset = row->first + i, .targets = row->targets, .at = row->appended_at});
  }
  std::sort(occurrences.begin(), occurrences.end(), [](auto& a, auto& b) { return a.offset < b.offset; });
  return core::ok();
}

/// @return null if none is addressed to the cursor
const core::KeyRow* newest_occurrence(std::span<const core::KeyRow> occurrences, core::RowId cursor) {
  const auto is_addressed = [cursor](auto& key) { return std::ranges::contains(key.targets, cursor); };
  const auto newest = std::find_if(occurrences.rbegin(), occurrences.rend(), is_addressed);
  return newest == occurrences.rend() ? nullptr : &*newest;
}

void describe_origin(Receipt& receipt, const core::Entry& entry) {
  receipt.accepted_at = entry.accepted_at;
  receipt.hops = entry.hops;
  receipt.input = entry.input_id;
  receipt.trace_id = core::to_string(trace_of(entry).trace_id);
}

}  // namespace

Result<std::vector<Disposition>> find_dispositions(Flow& flow, std::string_view id,
                                                   std::span<const core::KeyRow> occurrences) {
  std::map<core::RowId, Disposition> by_cursor;
  for (const auto& cursor : flow.cursors()) {
    const auto* newest = newest_occurrence(occurrences, cursor.id);
    if (!newest) continue;
    FLEXI_TRY(auto receipt, journal_receipt(flow, cursor, *newest));
    if (receipt.state != Receipt::State::unknown) by_cursor[cursor.id] = {cursor.id, std::move(receipt), newest};
  }
  // Read last: a sender may set the record aside at any moment, while only the holder of the write lock releases it.
  FLEXI_TRY(const auto held, flow.environment().journal.find_held(id));
  for (const auto& row : held)
    if (row.flow == flow.id() && (row.state != core::HeldRow::State::discarded || !by_cursor.contains(row.cursor)))
      by_cursor[row.cursor] = held_disposition(row);

  std::vector<Disposition> dispositions;
  for (auto& [cursor, disposition] : by_cursor) dispositions.push_back(std::move(disposition));
  return dispositions;
}

Message copy_message(std::string action, const core::Entry& entry, std::size_t max_bytes) {
  const auto unwrapped = entry.is_payload ? drivers::wire::content_of(payload_of(entry)) : core::not_found({});
  Message message{.action = std::move(action),
                  .id = entry.id(),
                  .content = unwrapped ? unwrapped.value() : drivers::wire::copy_of(entry.record),
                  .at = entry.accepted_at,
                  .is_copy = entry.is_copy,
                  .hops = std::string(entry.hops),
                  .file = std::string(entry.location.file),
                  .line = entry.location.line,
                  .input_id = std::string(entry.input_id)};
  auto& value = message.content.bytes;
  message.bytes = value.size();
  if (value.size() <= max_bytes) return message;
  for (int back = 0; back < 3 && (static_cast<unsigned char>(value[max_bytes]) & 0xC0) == 0x80; ++back) --max_bytes;
  value = value.substr(0, max_bytes);
  return message;
}

Result<MessageDetails> find_flow_message(Flow& flow, const core::MessageId& id, std::span<const core::SpanRow> spans,
                                         Detail detail) {
  const std::string_view text = id.str();
  const auto writes = flow.lock_writes();
  FLEXI_TRY(const auto lock, flow.lock_journal());
  FLEXI_TRY(auto occurrences, flow.environment().journal.find_keys(flow.id(), {&text, 1}));
  if (const auto position = core::PositionId::parse(text)) {
    FLEXI_TRY(add_scanned_occurrences(flow, *position, spans, occurrences));
  }
  FLEXI_TRY(auto dispositions, find_dispositions(flow, text, occurrences));

  MessageDetails details{flow.row().action};
  std::vector<core::AttemptRow> attempts;
  if (detail == Detail::all) {
    FLEXI_TRY(attempts, flow.environment().journal.find_attempts(text));
  }
  const auto describe = [&](MessageDetails::Destination& destination, const core::Entry& entry) {
    describe_origin(destination.receipt, entry);
    if (detail != Detail::all) return;
    auto own = copy_message(details.action, entry, std::string::npos);
    if (!details.message) {
      details.message = std::move(own);
      details.entry = entry.encode();
    } else if (own.content.bytes != details.message->content.bytes) {
      destination.payload = std::move(own.content.bytes);
    }
  };
  for (auto& [cursor, receipt, key, held_entry] : dispositions) {
    receipt.id = id;
    receipt.action = flow.cursor(cursor).identity.label;
    receipt.where = "queue";
    receipt.way = core::to_string(core::Via::amqp);
    auto& destination = details.destinations.emplace_back(MessageDetails::Destination{std::move(receipt)});
    if (!held_entry.empty()) describe(destination, core::Entry::decode(held_entry));
    else if (!key) key = newest_occurrence(occurrences, cursor);  // a discarded letter has no entry of its own
    if (key) {
      destination.receipt.accepted_at = key->at;
      FLEXI_TRY(const auto row, read_retained(flow, key->offset));
      if (row && row->first <= key->offset)
        describe(destination, with_context(rendered(*row->batch)[key->offset - row->first], *row));
    }
    std::ranges::copy_if(attempts, std::back_inserter(destination.attempts), [cursor = cursor](auto& attempt) {
      return attempt.cursor == cursor;
    });
  }
  return details;
}

core::TraceContext trace_of(const core::Entry& entry) {
  if (!entry.traceparent.empty()) return core::TraceContext::from_traceparent(entry.traceparent);
  const auto id = entry.id();
  return core::TraceContext::from_traceparent("00-" + id + "-" + id.substr(id.size() / 2) + "-01");
}

}  // namespace flexi::pipeline
