// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/recovery.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "connectors/kafka/message.hpp"

namespace flexi::connectors::kafka {

using core::Result;
using core::Timestamp;

namespace {

constexpr std::int64_t kTailRecords = 500'000;  ///< in all partitions together
constexpr std::size_t kMaxStoredIds = 800'000;  ///< 16 MiB
constexpr std::int64_t kNewestPerPartition = 4'096, kNewestRecords = 65'536;
constexpr std::chrono::minutes kClockSkew{1};
constexpr Timestamp kNever = Timestamp::max(), kAlways = Timestamp::min();

/// A lower bound of the record's timestamp in Kafka.
Timestamp earliest_timestamp(const core::Outgoing& outgoing) {
  const auto event_time = outgoing.record.event_time;
  return event_time > Timestamp{} ? std::min(event_time, outgoing.accepted_at) : outgoing.accepted_at;
}

/// Raises `starts` past the records that are older than `since`.
Result<Offsets> skip_older(Client& client, Offsets starts, const Offsets& ends, Timestamp since,
                           Clock::time_point deadline) {
  FLEXI_TRY(const auto found,
            client.offsets_at(starts, std::max<std::int64_t>(milliseconds_of(since - kClockSkew), 0), deadline));
  // A server without a time index answers as if there were no newer record, so the tail is read in that case.
  const auto tail = limit_to_newest(starts, ends, kTailRecords);
  for (const auto& [partition, offset] : found)
    starts[partition] = offset < 0 ? tail.at(partition) : std::max(starts[partition], offset);
  return starts;
}

}  // namespace

std::string format_checkpoint(const Offsets& offsets) {
  std::string text;
  for (const auto& [partition, offset] : offsets)
    text.append(text.empty() ? "" : " ").append(std::to_string(partition)).append(":").append(std::to_string(offset));
  return text;
}

std::optional<Offsets> parse_checkpoint(std::string_view text) {
  Offsets offsets;
  std::istringstream input{std::string(text)};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  for (char colon = 0; input >> partition >> colon >> offset;) offsets[partition] = offset;
  if (offsets.empty() || format_checkpoint(offsets) != text) return std::nullopt;
  return offsets;
}

Recovery::Recovery(Timestamp created_at) : created_at_(std::chrono::floor<std::chrono::milliseconds>(created_at)) {}

void Recovery::resume(Offsets checkpoint) {
  checkpoint_ = std::move(checkpoint);
  had_checkpoint_ = true;
  on_unknown_outcome();
}

void Recovery::start_at(Offsets ends) { checkpoint_ = std::move(ends); }

void Recovery::forget_ids() {
  scan_.reset();
  stored_ = IdSet();
  checkpoint_known_since_ = tail_known_since_ = kNever;
}

void Recovery::on_unknown_outcome() {
  checkpoint_known_since_ = kNever;
  hold_checkpoint();
}

void Recovery::on_late_acknowledgement(IdDigest id) {
  if (stored_.size() < kMaxStoredIds) stored_.insert(id);
  else checkpoint_known_since_ = kNever;
  hold_checkpoint();
}

void Recovery::hold_checkpoint() {
  held_since_ = std::chrono::system_clock::now();
  delivered_since_match_ = 0;
}

void Recovery::remember_newest(std::span<const core::Outgoing> records) {
  if (std::ssize(newest_) >= kNewestRecords) before_newest_ = std::exchange(newest_, {});
  for (const auto& outgoing : records)
    if (outgoing.stored) newest_.insert(digest_of(outgoing.id));
}

void Recovery::on_delivered(std::span<const core::Outgoing> records, const Offsets& ends) {
  if (expects_repeats_) remember_newest(records);
  delivered_since_match_ = std::exchange(matched_, false) ? 0 : delivered_since_match_ + records.size();
  if (held_since_ && delivered_since_match_ < kMaxBatchRecords && records.back().accepted_at <= *held_since_) return;
  held_since_.reset();
  checkpoint_known_since_ = kAlways;
  checkpoint_ = ends;
}

Result<void> Recovery::mark_stored(std::span<core::Outgoing> records, Producer& producer, Clock::time_point deadline) {
  const auto& name = producer.client().address().name;
  // A scan that an earlier call started may not cover this batch.
  const bool covered = scan_ && std::all_of(records.begin(), records.end(), [this](const auto& outgoing) {
                         return outgoing.finished() || scan_->wanted.contains(digest_of(outgoing.id));
                       });
  FLEXI_TRY(run_scan(name, deadline));
  if (!covered) {
    FLEXI_TRY(plan_scan(records, producer, deadline));
    FLEXI_TRY(run_scan(name, deadline));
  }
  if (stored_.empty() && newest_.empty() && before_newest_.empty()) return core::ok();
  for (auto& outgoing : records) {
    if (outgoing.finished()) continue;
    const auto digest = digest_of(outgoing.id);
    if (stored_.contains(digest)) outgoing.stored = matched_ = true;
    else if (!outgoing.id_from_caller && (newest_.contains(digest) || before_newest_.contains(digest)))
      outgoing.stored = true;
  }
  return core::ok();
}

Result<void> Recovery::plan_scan(std::span<const core::Outgoing> records, Producer& producer,
                                 Clock::time_point deadline) {
  Scan scan{.scanner = nullptr, .checkpoint_since = kNever, .tail_since = kNever};
  for (const auto& outgoing : records) {
    if (held_since_) scan.checkpoint_since = std::min(scan.checkpoint_since, earliest_timestamp(outgoing));
    // Event times are in no particular order, so one scan of the whole tail serves them all.
    if ((outgoing.by_id || !had_checkpoint_) && outgoing.accepted_at < created_at_)
      scan.tail_since =
          std::min(scan.tail_since, outgoing.record.event_time > Timestamp{} ? Timestamp{} : outgoing.accepted_at);
  }
  const bool wants_newest = expects_repeats_ && !newest_scanned_;
  if (!wants_newest && scan.checkpoint_since >= checkpoint_known_since_ && scan.tail_since >= tail_known_since_)
    return core::ok();

  auto& client = producer.client();
  FLEXI_TRY(const auto ends, producer.refresh(deadline));
  FLEXI_TRY(const auto firsts, client.offsets_at(ends, RD_KAFKA_OFFSET_BEGINNING, deadline));
  auto starts = ends;
  if (scan.checkpoint_since != kNever) {
    for (const auto& [partition, end] : ends) {
      if (checkpoint_[partition] > end) checkpoint_[partition] = 0;  // the topic has been recreated or truncated
      starts[partition] = std::clamp(firsts.at(partition), checkpoint_[partition], end);
    }
    // Clocks are relied on only if others have written a great deal since the checkpoint.
    if (limit_to_newest(starts, ends, kTailRecords) == starts) {
      scan.checkpoint_since = kAlways;
    } else {
      FLEXI_TRY(starts, skip_older(client, starts, ends, scan.checkpoint_since, deadline));
    }
  }
  if (scan.tail_since != kNever) {
    FLEXI_TRY(const auto recent, skip_older(client, firsts, ends, scan.tail_since, deadline));
    for (const auto& [partition, start] : limit_to_newest(recent, ends, kTailRecords))
      starts[partition] = std::min(starts[partition], start);
  }
  if (wants_newest) {
    auto recent = firsts;
    for (auto& [partition, start] : recent) start = std::max(start, ends.at(partition) - kNewestPerPartition);
    for (const auto& [partition, start] : limit_to_newest(recent, ends, kNewestRecords))
      starts[partition] = std::min(starts[partition], start);
  }
  std::erase_if(starts, [&ends](const auto& entry) { return entry.second >= ends.at(entry.first); });
  if (!starts.empty()) {
    scan.scanner = std::make_unique<IdScanner>(client.address());
    FLEXI_TRY(scan.scanner->open(starts, ends));
    for (const auto& outgoing : records) scan.wanted.insert(digest_of(outgoing.id));
  }
  if (stored_.size() + kTailRecords > kMaxStoredIds) forget_ids();
  scan_ = std::move(scan);
  return core::ok();
}

Result<void> Recovery::run_scan(const std::string& name, Clock::time_point deadline) {
  if (!scan_) return core::ok();
  const auto remember = [this](std::string_view id) {
    const auto digest = digest_of(id);
    if (stored_.size() < kMaxStoredIds || scan_->wanted.contains(digest)) stored_.insert(digest);
    else scan_->overflowed = true;
  };
  const auto complete = scan_->scanner ? scan_->scanner->read(remember, deadline) : Result<bool>(true);
  if (complete && !complete.value())
    return core::unavailable(name + " is being scanned for messages that it already holds");
  if (complete && !scan_->overflowed) {
    checkpoint_known_since_ = std::min(checkpoint_known_since_, scan_->checkpoint_since);
    tail_known_since_ = std::min(tail_known_since_, scan_->tail_since);
  }
  scan_.reset();
  if (!complete) return complete.error();
  newest_scanned_ = true;
  return core::ok();
}

}  // namespace flexi::connectors::kafka
