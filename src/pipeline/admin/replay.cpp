// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that appends retained messages again, for one destination. Each step is one transaction per
// part.
//
// After a change of `parallelism`, a partition's history is spread over several parts. A replay therefore merges the
// parts by time, and appends each copy to the part that now reads its partition.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "pipeline/admin/corrections.hpp"
#include "pipeline/admin/message_filter.hpp"
#include "pipeline/cluster/part_router.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/pipeline_impl.hpp"
#include "pipeline/rendered_batch.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kReplayTime{2000};
constexpr std::size_t kReplayStepRecords = 4096;
constexpr std::size_t kReplayReadAheadBytes = 32 << 20;  ///< of all parts together

/// Copies are left out, so that each message is replayed once. So are those that the destination will get anyway.
bool is_replayable(const StateReader& states, core::RowId to, const core::BatchRow& row, core::Offset offset,
                   const core::Entry& entry) {
  return !entry.is_copy && entry.defect.empty() &&
         !(std::ranges::count(row.targets, to) > 0 && states.is_waiting(to, offset));
}

/// Inputs must not bypass the steps, and outputs must not pass them twice.
bool is_on_same_side_of_steps(const Flow& flow, core::RowId to, const core::BatchRow& row, const core::Entry& entry) {
  const bool is_input =
      flow.is_for_steps(row.targets) || (entry.input_id.empty() && flow.is_for_steps(flow.input_cursors()));
  return is_input == flow.is_for_steps({to});
}

/// After a reset of a source, the journal holds its records twice under one id. This finds the second reading of a
/// record whose first one matches too.
class RereadFilter {
 public:
  RereadFilter(const Flow& flow, const std::vector<Flow*>& parts, const MessageQuery& query)
      : flow_(flow), parts_(parts), query_(query) {}

  Result<bool> is_repeat(const core::BatchRow& row, const core::Entry& entry) {
    if (!entry.text_id.empty()) return false;
    if (std::exchange(row_, row.first) != row.first) {
      earlier_.clear();
      remembered_.clear();
      FLEXI_TRY(overlaps_, has_overlap(row));
    }
    if (!overlaps_) return false;
    const auto id = std::pair(entry.position_id.position, entry.position_id.checksum);
    if (earlier_.contains(id)) return true;
    FLEXI_TRY(const auto batches, earlier_batches(id.first));
    for (const auto& span : batches) {
      if (!remembered_.emplace(span.flow, span.batch).second) continue;
      FLEXI_TRY(remember(span, row.appended_at));
    }
    return earlier_.contains(id);
  }

 private:
  /// Those of other parts may also be later.
  Result<std::vector<core::SpanRow>> earlier_batches(std::uint64_t position) const {
    FLEXI_TRY(auto spans, flow_.environment().journal.find_spans(position));
    std::erase_if(spans, [this](const core::SpanRow& span) {
      if (span.flow == flow_.id()) return span.batch >= row_;
      return root_of(span.flow) != root_of(flow_.id()) || part_of(span.flow) >= parts_.size();
    });
    return spans;
  }

  Result<bool> has_overlap(const core::BatchRow& row) const {
    Spans spans;
    for (std::size_t i = 0; i < row.batch->size(); ++i)
      if (const auto entry = (*row.batch)[i]; entry.text_id.empty()) spans.add(entry.position_id.position);
    for (const auto [low, high] : spans.all())
      for (const auto position : {low, high}) {
        FLEXI_TRY(const auto batches, earlier_batches(position));
        if (!batches.empty()) return true;
      }
    return false;
  }

  Result<void> remember(const core::SpanRow& span, core::Timestamp before) {
    const auto first = span.batch;
    const auto& part = *parts_[part_of(span.flow)];
    FLEXI_TRY(const auto row, part.environment().journal.read(part.id(), first));
    if (!row || row->first != first || row->appended_at < query_.since) return core::ok();
    if (&part != &flow_ && row->appended_at >= before) return core::ok();
    auto& states = states_.try_emplace(part.id(), part).first->second;
    for (std::size_t i = 0; i < row->batch->size(); ++i) {
      const auto entry = rendered(*row->batch)[i];
      FLEXI_TRY(const bool matches, matches_states(query_, states, *row, first + i, entry));
      if (matches && entry.text_id.empty()) earlier_.emplace(entry.position_id.position, entry.position_id.checksum);
    }
    return core::ok();
  }

  const Flow& flow_;
  const std::vector<Flow*>& parts_;
  const MessageQuery& query_;
  std::map<core::RowId, StateReader> states_;
  core::Offset row_ = UINT64_MAX;  ///< the first offset of the batch that `overlaps_` describes
  bool overlaps_ = false;
  std::set<std::pair<std::uint64_t, std::uint64_t>> earlier_;
  std::set<std::pair<core::RowId, core::Offset>> remembered_;  ///< the batches that were read for `row_`
};

Result<void> append_copies(Flow& flow, const core::Batch& records, core::RowId to, bool new_ids) {
  const auto writes = flow.lock_writes();
  FLEXI_TRY(const auto lock, flow.lock_journal());
  core::Transaction transaction;
  Appender appender(flow, transaction);
  const auto base = new_ids ? flow.environment().scheduler.random() : 0;
  for (std::size_t i = 0; i < records.size(); ++i) {
    auto entry = records[i];
    entry.is_copy = true;
    if (new_ids) {
      entry.text_id = entry.key_scope = {};
      entry.id_from_caller = false;
      entry.expires_at = {};
      entry.position_id = position_id(base, i, entry.record);
      appender.add(entry, 0, {to});
    } else {
      FLEXI_TRY(appender.add_again(entry, to));
    }
  }
  transaction.change(to).added.accepted += std::ssize(records);
  appender.finish();
  return flow.commit(transaction);
}

/// The matches of one part that have been read, but not appended.
struct ReplayInput {
  struct Place {
    core::Offset offset = 0;
    core::Timestamp appended_at{};
  };
  core::Journal::Scan unread;
  core::Batch records{};
  std::vector<Place> places{};
  std::size_t next = 0;

  bool has_record() const { return next < places.size(); }
  bool must_read() const { return !has_record() && unread.first < unread.end; }
};

/// Lifetime/threads: one request
class PartsReplay {
 public:
  PartsReplay(const std::vector<Flow*>& parts, const std::vector<core::Journal::Scan>& ranges, PartRouter router,
              core::RowId to, const MessageQuery& query, const ReplayOrder& order)
      : parts_(parts), router_(std::move(router)), to_(to), query_(query), order_(order) {
    for (const auto& range : ranges) inputs_.push_back({.unread = range});
  }

  /// @return the ranges that are left
  Result<std::vector<core::Journal::Scan>> run(ReplayProgress& progress) {
    const auto has_more = [](const ReplayInput& input) { return input.has_record() || input.must_read(); };
    while (std::ranges::any_of(inputs_, has_more) && !progress.is_full && !budget_.expired()) {
      auto before = rest();
      const auto messages_before = progress.messages;
      const auto stepped = step(progress);
      if (stepped) continue;
      // No cursor describes a step that only some parts have committed.
      if (progress.messages == 0 || progress.messages != messages_before) return stepped.error();
      return before;  // the caller must learn how far it got; its next call meets the error
    }
    return rest();
  }

 private:
  std::vector<core::Journal::Scan> rest() const {
    std::vector<core::Journal::Scan> ranges;
    for (const auto& input : inputs_) {
      auto& range = ranges.emplace_back(input.unread);
      if (input.has_record()) range.first = input.places[input.next].offset;
    }
    return ranges;
  }

  std::size_t max_bytes() const { return parts_.front()->environment().journal.space().fit_bytes(kMaxBatchBytes); }

  Result<void> step(ReplayProgress& progress) {
    for (auto& input : inputs_) {
      if (!input.must_read()) continue;
      FLEXI_TRY(read(input, progress));
    }
    FLEXI_TRY(auto batches, take_oldest(progress));
    for (auto& batch : batches) {
      FLEXI_TRY(batch, with_corrections(batch, parts_, to_));
    }
    for (std::size_t part = 0; part < batches.size(); ++part) {
      if (batches[part].empty()) continue;
      FLEXI_TRY(append_copies(*parts_[part], batches[part], in_part(to_, part), order_.new_ids));
      progress.messages += batches[part].size();
    }
    return core::ok();
  }

  Result<void> read(ReplayInput& input, ReplayProgress& progress) const {
    input = {.unread = input.unread};
    const auto part = part_of(input.unread.flow);
    const auto& flow = *parts_[part];
    const auto to = in_part(to_, part);
    const auto limit = std::min(max_bytes(), kReplayReadAheadBytes / parts_.size());
    StateReader states(flow);
    RereadFilter rereads(flow, parts_, query_);
    const auto visit = [&](const core::BatchRow& row, core::Offset offset, const core::Entry& entry) -> Result<bool> {
      if (!is_replayable(states, to, row, offset, entry) || !is_on_same_side_of_steps(flow, to, row, entry))
        return true;
      FLEXI_TRY(const bool is_repeat, rereads.is_repeat(row, entry));
      if (is_repeat) return true;
      if (order_.count_only) {
        ++progress.messages;
        return true;
      }
      input.records.add(with_context(entry, row));
      input.places.push_back({offset, row.appended_at});
      return input.records.size() < kReplayStepRecords && input.records.bytes().size() < limit;
    };
    FLEXI_TRY(input.unread, scan_matches(flow, input.unread, query_, states, budget_, visit));
    return core::ok();
  }

  /// @return null at the end, and if an unread record may be older
  ReplayInput* oldest_input() {
    const auto time_of = [](const ReplayInput& input) { return input.places[input.next].appended_at; };
    ReplayInput* oldest = nullptr;
    for (auto& input : inputs_) {
      if (input.must_read()) return nullptr;
      if (input.has_record() && (!oldest || time_of(input) < time_of(*oldest))) oldest = &input;
    }
    return oldest;
  }

  /// @return the records to append to each part
  Result<std::vector<core::Batch>> take_oldest(ReplayProgress& progress) {
    std::vector<core::Batch> batches(parts_.size());
    std::vector<std::int64_t> room;
    for (const auto* part : parts_) {
      const auto quota = part->quota();
      const auto unused = quota.full ? 0 : part->limits().max_messages - quota.messages;
      room.push_back(std::min<std::int64_t>(unused, kReplayStepRecords));
    }
    const auto limit = max_bytes();
    while (auto* input = oldest_input()) {
      const auto entry = input->records[input->next];
      const auto part = router_.part_for(entry);
      if (part >= parts_.size()) return core::unavailable("the number of parts is changing: try again");
      auto& batch = batches[part];
      progress.is_full = room[part] <= 0;
      if (progress.is_full) break;
      batch.add(entry);
      ++input->next;
      if (std::ssize(batch) >= room[part] || batch.bytes().size() >= limit) break;
    }
    return batches;
  }

  const std::vector<Flow*>& parts_;
  const PartRouter router_;
  const core::RowId to_;
  const MessageQuery& query_;
  const ReplayOrder& order_;
  const core::CallContext budget_ = core::CallContext::with_timeout(kReplayTime);
  std::vector<ReplayInput> inputs_;
};

/// A cursor has the first and the end offset of each part.
Result<std::vector<core::Journal::Scan>> ranges_to_replay(const std::vector<Flow*>& parts, const std::string& cursor) {
  FLEXI_TRY(const auto numbers, parse_numbers(cursor));
  if (numbers.size() % 2 != 0 || numbers.size() > 2 * parts.size())
    return core::invalid_argument("the cursor must come from an earlier response");
  std::vector<core::Journal::Scan> ranges;
  for (const auto* part : parts) ranges.push_back({.flow = part->id(), .end = part->row().end});
  if (numbers.empty()) return ranges;
  ranges.resize(numbers.size() / 2);
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    ranges[i].first = numbers[2 * i];
    ranges[i].end = std::min(ranges[i].end, numbers[2 * i + 1]);
  }
  return ranges;
}

std::string cursor_of_ranges(const std::vector<core::Journal::Scan>& ranges) {
  std::string text;
  for (const auto& range : ranges)
    text += (text.empty() ? "" : ".") + std::to_string(range.first) + "." + std::to_string(range.end);
  return text;
}

}  // namespace

Result<ReplayProgress> Pipeline::replay_messages(MessageQuery query, const ReplayOrder& order) {
  std::lock_guard lock(impl_->administration);
  FLEXI_TRY(auto destinations, impl_->destinations_named(order.to));
  std::erase_if(destinations, [&order](auto& row) { return row.identity.label != order.to; });
  if (destinations.empty()) return impl_->unknown_endpoint(order.to);
  auto& flow = impl_->flow(destinations.front().flow);
  if (const auto action = flow.row().action; !query.action.empty() && query.action != action)
    return core::invalid_argument("messages are replayed within their action, and " + order.to + " belongs to " +
                                  action);
  if (const auto cursors = flow.cursors();
      !query.destination.empty() &&
      std::ranges::count(cursors, query.destination, [](auto& row) { return row.identity.label; }) == 0)
    return impl_->unknown_endpoint(query.destination);

  std::vector<Flow*> parts;
  for (std::size_t part = 0; part < impl_->layout.stored_parts(flow.id()); ++part)
    parts.push_back(&impl_->flow(in_part(flow.id(), part)));
  FLEXI_TRY(auto ranges, ranges_to_replay(parts, order.cursor));
  auto from_start = ranges;
  for (auto& range : from_start) range.first = 0;
  ReplayProgress progress{.start = cursor_of_ranges(from_start)};
  PartRouter router;
  if (parts.size() > 1) {
    FLEXI_TRY(const auto stored, impl_->environment.journal.load());
    router = PartRouter(stored, flow.id());
  }
  PartsReplay replay(parts, ranges, std::move(router), destinations.front().id, query, order);
  FLEXI_TRY(ranges, replay.run(progress));
  if (std::ranges::any_of(ranges, [](auto& range) { return range.first < range.end; }))
    progress.cursor = cursor_of_ranges(ranges);
  return progress;
}

}  // namespace flexi::pipeline
