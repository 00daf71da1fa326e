// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/admission.hpp"

#include <algorithm>

#include "core/source_hop.hpp"
#include "core/timestamp.hpp"
#include "drivers/wire/content.hpp"
#include "drivers/wire/query_id.hpp"
#include "pipeline/ids.hpp"

namespace flexi::pipeline {

using core::CursorCounts;
using core::Result;
using ReceiptState = core::Receipt::State;

namespace {

/// The message will never arrive, and somebody knows that, so its id may be used again.
bool frees_id(const Disposition& disposition) {
  return disposition.receipt.state == ReceiptState::expired || disposition.receipt.state == ReceiptState::discarded;
}

}  // namespace

Admission::Admission(Flow& flow, core::Transaction& transaction, Appender& appender, bool write_through)
    : flow_(flow), transaction_(transaction), appender_(appender), active_(flow.input_cursors()),
      source_targets_(write_through ? Targets() : active_) {}

Result<void> Admission::look_up(std::span<const std::string_view> ids) {
  if (ids.empty()) return core::ok();
  FLEXI_TRY(auto keys, flow_.environment().journal.find_keys(flow_.id(), ids));
  if (keys.empty()) return core::ok();
  for (auto& key : keys) {
    auto& known = histories_[key.id].keys;
    if (known.empty() || known.back().offset < key.offset) known.push_back(std::move(key));  // `ids` may repeat
  }
  for (const auto& cursor : flow_.cursors()) has_freed_ids_ |= cursor.counts.expired + cursor.counts.discarded > 0;
  return core::ok();
}

void Admission::count(const Targets& targets, std::int64_t CursorCounts::* field, std::uint64_t amount) {
  if (amount == 0) return;
  for (const auto target : targets) transaction_.change(target).added.*field += static_cast<std::int64_t>(amount);
}

bool Admission::is_recent(core::Timestamp time) const {
  return time + flow_.environment().limits.keep_ids > appender_.now();
}

bool Admission::is_in_use(const History& history, const std::vector<Disposition>& dispositions) const {
  if (dispositions.empty()) return is_recent(history.keys.back().at);
  return std::any_of(dispositions.begin(), dispositions.end(), [this](auto& disposition) {
    const auto state = disposition.receipt.state;
    return state == ReceiptState::queued || state == ReceiptState::dead_lettered ||
           (!frees_id(disposition) && is_recent(disposition.receipt.at));
  });
}

Result<std::shared_ptr<const core::Batch>> Admission::new_records_of(const SourceBatch& batch) {
  if (!batch.group || batch.spans.all().empty()) return batch.batch;
  if (std::ranges::count(refreshed_, batch.group.get()) == 0) {
    FLEXI_TRY(batch.group->refresh(*flow_.environment().shared));
    refreshed_.push_back(batch.group.get());
  }
  const auto rest = batch.group->without_redeliveries(*batch.batch);
  return rest ? rest : batch.batch;
}

Result<std::uint64_t> Admission::admit(const SourceBatch& batch) {
  if (active_.empty()) return core::unavailable(batch.source.identity.label + " has no destination");
  const auto hops = core::source_hop(batch.source.identity.display, appender_.now());
  FLEXI_TRY(const auto records, new_records_of(batch));
  auto duplicates = batch.redeliveries + batch.batch->size() - records->size();
  if (!batch.has_text_ids) {
    if (!batch.locator.empty()) appender_.add_unwritten(records, batch.locator, source_targets_, hops);
    else if (!batch.run) appender_.add_batch(records, batch.spans, source_targets_, hops);
    count(source_targets_, &CursorCounts::accepted, records->size());
  }
  for (std::size_t i = 0; batch.has_text_ids && i < records->size(); ++i) {
    FLEXI_TRY(const bool duplicate, admit_indexed((*records)[i], hops));
    duplicates += duplicate;
  }
  count(active_, &CursorCounts::duplicates, duplicates);
  if (batch.lease && std::ranges::count(transaction_.fences, batch.source.id, &core::LeaseRow::endpoint) == 0)
    transaction_.fences.push_back(batch.lease->row());
  std::erase_if(transaction_.sources, [&batch](auto& earlier) { return earlier.id == batch.source.id; });
  if (!batch.lease || batch.lease->row().slot == 0) transaction_.sources.push_back(batch.source);
  transaction_.seen.insert(transaction_.seen.end(), batch.seen.begin(), batch.seen.end());
  return duplicates;
}

Result<bool> Admission::admit_indexed(const core::Entry& entry, const std::string& hops) {
  const auto digest = payload_digest(entry.record);
  if (!entry.text_id.empty()) {
    auto& history = histories_[std::string(entry.text_id)];
    if (history.staged_digest)
      return *history.staged_digest == digest ? Result<bool>(true) : set_aside_conflict(entry, hops);
    if (!history.keys.empty()) {
      const auto& key = history.keys.back();
      // Keys that were imported from the request queue have the digest of the whole envelope.
      const bool same =
          key.digest == digest || key.digest == payload_digest(core::Json{drivers::wire::digest_text_of(entry.record)});
      if (same && !has_freed_ids_ && is_recent(key.at)) return true;
      FLEXI_TRY(const auto dispositions, find_dispositions(flow_, entry.text_id, history.keys));
      if (is_in_use(history, dispositions)) return same ? Result<bool>(true) : set_aside_conflict(entry, hops);
    }
    history.staged_digest = digest;
  }
  appender_.add(entry, digest, source_targets_, hops);
  count(source_targets_, &CursorCounts::accepted, 1);
  return false;
}

/// The dead letter gets an id of its own, or destinations would drop its replay as a duplicate.
Result<bool> Admission::set_aside_conflict(core::Entry entry, const std::string& hops) {
  const auto reason =
      "conflict: message " + entry.id() + " has the same id and another payload; replay this one to deliver it as well";
  const auto id = digest_id({entry.text_id, entry.record.value_bytes()});
  entry.text_id = id;
  FLEXI_TRY(look_up({&entry.text_id, 1}));
  auto& history = histories_[id];
  if (history.staged_digest) return true;
  if (!history.keys.empty()) {
    FLEXI_TRY(const auto dispositions, find_dispositions(flow_, id, history.keys));
    if (is_in_use(history, dispositions)) return true;
  }

  history.staged_digest = payload_digest(entry.record);
  appender_.add_key(id, *history.staged_digest);
  entry.accepted_at = appender_.now();
  entry.hops = hops;
  for (const auto cursor : active_)
    hold(transaction_,
         {.flow = flow_.id(),
          .cursor = cursor,
          .id = id,
          .at = appender_.now(),
          .reason = reason,
          .entry = entry.encode()});
  count(active_, &CursorCounts::accepted, 1);
  return false;
}

Result<Admission::Verdict> Admission::admit(const CallerMessage& message) {
  const auto entry = core::Entry::decode(message.entry);
  if (active_.empty())
    return Verdict{core::unavailable("no destination accepts messages of " + flow_.row().action + " any more")};
  if (entry.expires_at != core::Timestamp{} && flow_.is_for_steps(active_))
    return Verdict{core::invalid_argument("ack \"stored\" is not possible for " + flow_.row().action +
                                          ": it has steps, use accepted")};
  if (entry.expires_at != core::Timestamp{} && active_.size() > 1)
    return Verdict{core::invalid_argument("ack \"stored\" is not possible for " + flow_.row().action +
                                          ": it has several destinations, use accepted")};

  const auto& history = histories_[std::string(entry.text_id)];
  if (history.staged_digest) return Verdict{.answer = core::Reply{}, .deferred = true};
  if (history.keys.empty()) return accept(message, entry, active_);
  FLEXI_TRY(const auto dispositions, find_dispositions(flow_, entry.text_id, history.keys));
  if (!is_in_use(history, dispositions)) return accept(message, entry, active_);
  if (history.keys.back().digest != message.digest)
    return Verdict{core::conflict("this id was used for another payload")};
  return repeat(message, entry, dispositions);
}

Admission::Verdict Admission::accept(const CallerMessage& message, const core::Entry& entry, const Targets& targets) {
  const bool waits = entry.expires_at != core::Timestamp{};
  if (auto outage = waits ? flow_.waiters().outage() : std::nullopt) return {*outage};
  histories_[entry.id()].staged_digest = message.digest;
  count(targets, &CursorCounts::accepted, 1);
  Verdict verdict{core::Reply{.message = "queued"}};
  if (message.deliver_at <= appender_.now()) {
    const auto offset = appender_.add(entry, message.digest, targets);
    if (waits) verdict.awaited = offset;
    using drivers::wire::QueryId;
    if (const auto id = QueryId::parse(entry.text_id); id && !entry.id_from_caller)
      appender_.add_key(QueryId::alias_of(id->delivery_id), id->digest);
    return verdict;
  }
  appender_.add_key(entry.id(), message.digest);
  for (const auto cursor : targets)
    hold(transaction_,
         {.flow = flow_.id(),
          .cursor = cursor,
          .id = entry.id(),
          .state = core::HeldRow::State::delayed,
          .at = message.deliver_at,
          .entry = message.entry});
  return verdict;
}

/// The same message again: it goes only to destinations that have given it up.
Admission::Verdict Admission::repeat(const CallerMessage& message, const core::Entry& entry,
                                     const std::vector<Disposition>& dispositions) {
  const bool waits = entry.expires_at != core::Timestamp{};
  Verdict verdict{core::Reply{.message = waits ? "stored" : "queued", .duplicate = true}};
  Targets again;
  for (const auto& disposition : dispositions) {
    const auto state = disposition.receipt.state;
    if (frees_id(disposition) && std::count(active_.begin(), active_.end(), disposition.cursor) > 0)
      again.push_back(disposition.cursor);
    if (state == ReceiptState::dead_lettered && active_.size() == 1)
      return {core::conflict("this message is among the dead letters: replay or discard it")};
    if (state != ReceiptState::queued) continue;
    if (waits && !disposition.key)
      return {core::conflict("this message is delayed, so it cannot be answered once it is stored: use ack accepted")};
    if (waits) verdict.awaited = disposition.key->offset;
    if (disposition.key && disposition.key->expires_at != core::Timestamp{}) {
      auto& extended = transaction_.keys.emplace_back(*disposition.key);
      extended.expires_at = waits ? std::max(extended.expires_at, entry.expires_at) : core::Timestamp{};
      histories_[entry.id()].staged_digest = message.digest;
    }
  }
  if (!again.empty()) return accept(message, entry, again);
  count(active_, &CursorCounts::duplicates, 1);
  return verdict;
}

}  // namespace flexi::pipeline
