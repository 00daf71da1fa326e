// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/read_ahead.hpp"

#include <algorithm>
#include <cmath>

namespace flexi::pipeline {

namespace {

using PaceTime = core::Timestamp::duration;

/// The longer time is for slow deliveries. It must hold more than two of them, or they could not grow.
constexpr PaceTime kReadAheadTime = std::chrono::seconds(3), kLongestReadAheadTime = std::chrono::seconds(12);
constexpr std::int64_t kLeastReadAhead = 64;
/// Without progress, a cursor counts as stalled after the first of these if it reports a failure.
constexpr PaceTime kStallAfterFailure = std::chrono::seconds(3), kStallInSilence = std::chrono::seconds(15);

std::int64_t room_below(double allowance, double backlog) {
  const auto room = std::ceil(allowance - backlog);
  // Otherwise, each finished record would be replaced in a commit of its own.
  if (room < allowance / 4) return 0;
  return static_cast<std::int64_t>(std::min(room, 1e15));
}

}  // namespace

void ReadAhead::Pace::observe(const CursorLoad& load, Duration elapsed) {
  if (samples_.empty()) {
    samples_.push_back({clock_, load.finished});
    allowance_ = kLeastReadAhead;
  } else if (had_backlog_) {
    clock_ += elapsed;
  }
  had_backlog_ = load.pending > 0;
  if (load.finished == samples_.back().finished) return;

  const auto window = std::clamp(3 * (clock_ - samples_.back().at), kReadAheadTime, kLongestReadAheadTime);
  if (samples_.size() > 1 && samples_.back().at == clock_) samples_.pop_back();
  samples_.push_back({clock_, load.finished});
  while (samples_.size() > 2 && samples_[1].at <= clock_ - window) samples_.pop_front();
  // A short measurement is extrapolated only so far, because a buffer may have taken the first records.
  constexpr int kMaxExtrapolation = 8;
  const auto measured = std::max(clock_ - samples_.front().at, window / kMaxExtrapolation);
  const auto finished = static_cast<double>(load.finished - samples_.front().finished);
  const auto in_window = finished * (std::chrono::duration<double>(window) / measured);
  allowance_ = std::max(static_cast<std::int64_t>(in_window), kLeastReadAhead);
}

bool ReadAhead::Pace::is_stalled(const CursorLoad& load) const {
  const auto patience = load.is_failing ? kStallAfterFailure : kStallInSilence;
  return load.is_paused || (load.pending > 0 && clock_ - samples_.back().at >= patience);
}

double ReadAhead::Yield::inputs_per_record(const CursorLoad& steps, const CursorLoad& destination, std::int64_t span) {
  const std::pair totals(steps.finished, destination.finished + destination.pending);
  const auto former = totals_.value_or(totals);
  totals_ = totals;
  inputs_ += static_cast<double>(std::max<std::int64_t>(totals.first - former.first, 0));
  records_ += static_cast<double>(std::max<std::int64_t>(totals.second - former.second, 0));
  const auto kept = std::min(static_cast<double>(span) / records_, 1.0);
  inputs_ *= kept;
  records_ *= kept;
  return inputs_ / records_;
}

std::int64_t ReadAhead::room(std::span<const CursorLoad> cursors, std::int64_t uncommitted, core::Timestamp now) {
  const auto elapsed = std::max(now - observed_at_, Duration());
  observed_at_ = now;
  for (const auto& load : cursors) paces_[load.id].observe(load, elapsed);

  auto upcoming = static_cast<double>(uncommitted);
  auto steps_room = kUnlimited;
  const auto steps = std::ranges::find_if(cursors, &CursorLoad::is_steps);
  if (steps != cursors.end()) {
    const auto& pace = paces_[steps->id];
    if (pace.is_stalled(*steps)) return kUnlimited;
    upcoming += static_cast<double>(steps->pending);
    steps_room = room_below(static_cast<double>(pace.allowance()), upcoming);
  }

  std::optional<std::int64_t> destination_room;
  for (const auto& load : cursors) {
    const auto& pace = paces_[load.id];
    if (load.is_steps || pace.is_stalled(load)) continue;
    if (load.is_collecting) return steps_room;
    const auto scale = steps == cursors.end() ? 1 : yields_[load.id].inputs_per_record(*steps, load, pace.allowance());
    const auto room =
        room_below(scale * static_cast<double>(pace.allowance()), scale * static_cast<double>(load.pending) + upcoming);
    destination_room = std::max(destination_room.value_or(0), room);
  }
  return std::min(steps_room, destination_room.value_or(kUnlimited));
}

}  // namespace flexi::pipeline
