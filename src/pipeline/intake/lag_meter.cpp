// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/lag_meter.hpp"

#include <algorithm>
#include <chrono>

namespace flexi::pipeline {

void LagMeter::observe_commit_time(core::Timestamp time) {
  if (time == core::Timestamp{}) return;
  const std::lock_guard lock(lag_mutex_);
  has_backlog_ = true;
  behind_since_ = time;
}

void LagMeter::observe_backlog(bool has_more) {
  const std::lock_guard lock(lag_mutex_);
  has_backlog_ = has_more;
  if (has_more) behind_since_ = behind_since_.value_or(scheduler_.now());
  else behind_since_.reset();
}

void LagMeter::observe_partition_lag(std::optional<std::uint64_t> records) {
  if (records) observe_unread(*records);
  const std::lock_guard lock(lag_mutex_);
  is_per_member_ = true;
  is_known_ = records.has_value();
  unread_ = records;
}

void LagMeter::observe_connection() {
  const std::lock_guard lock(lag_mutex_);
  is_known_ = true;
}

void LagMeter::observe_failure() {
  const std::lock_guard lock(lag_mutex_);
  unread_.reset();
}

void LagMeter::observe_unread(std::uint64_t records) {
  const std::lock_guard lock(lag_mutex_);
  is_known_ = true;
  unread_ = records;
  has_backlog_ = records > 0;
  add_sample(read_ + records);
  while (!samples_.empty() && samples_.front().end <= read_) {
    samples_.pop_front();
    is_first_backlog_ = false;
  }
  // Later, event times would mislead if a producer replays old events.
  const bool uses_event_time = is_first_backlog_ && event_time_ != core::Timestamp{};
  if (samples_.empty()) behind_since_.reset();
  else if (uses_event_time) behind_since_ = std::min(event_time_, samples_.front().at);
  else behind_since_ = samples_.front().at;
}

void LagMeter::add_sample(std::uint64_t end) {
  constexpr int kSamplesPerLag = 100;  // so their number grows only with the logarithm of the lag
  // The end moves back if other members take records, or if offsets have gaps.
  for (auto& sample : samples_) sample.end = std::min(sample.end, end);
  const auto now = scheduler_.now();
  if (!samples_.empty()) {
    const auto interval = std::chrono::seconds(1) + (now - samples_.front().at) / kSamplesPerLag;
    if (samples_.back().end == end || now < samples_.back().at + interval) return;
  }
  samples_.push_back({now, end});
}

void LagMeter::observe_batch(std::uint64_t records, bool is_full, core::Timestamp event_time) {
  const std::lock_guard lock(lag_mutex_);
  is_known_ = true;
  read_ += records;
  event_time_ = event_time;
  // A group member reports again after each batch, and one unknown share would hide the sum of all.
  if (unread_ == 0U && !is_per_member_) unread_.reset();
  if (is_full) behind_since_ = behind_since_.value_or(scheduler_.now());
  else if (!has_backlog_) behind_since_.reset();
}

void LagMeter::describe_lag(SourceStatus& status, bool is_blocked) const {
  const std::lock_guard lock(lag_mutex_);
  const auto now = scheduler_.now();
  if (!is_blocked) blocked_since_.reset();
  else if (!blocked_since_ || status.committed != committed_when_described_) blocked_since_ = now;
  committed_when_described_ = status.committed;

  status.is_lag_per_member = is_per_member_;
  if (status.state != SourceStatus::State::failing) status.lag = unread_;
  const auto since = std::min({now, behind_since_.value_or(now), blocked_since_.value_or(now)});
  if (is_known_) status.lag_seconds = std::chrono::floor<std::chrono::seconds>(now - since).count();
}

}  // namespace flexi::pipeline
