// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "core/call_context.hpp"
#include "runtime/policies/clock.hpp"
#include "runtime/telemetry/buckets.hpp"
#include "runtime/text/json.hpp"
#include "services/lab/plan.hpp"

namespace flexi::services::lab {

using runtime::policies::TimePoint;

/// When a way's requests are due, whatever becomes of those before them.
class Schedule {
 public:
  Schedule(TimePoint start, std::int64_t rate, std::chrono::seconds length);
  /// When the next request is due, which may be long ago: its time counts from then. None: the race is over.
  std::optional<TimePoint> next(TimePoint now);
  /// How many were due and never sent, because as many as allowed were under way.
  std::int64_t missed(TimePoint now) const;

 private:
  const TimePoint start_, end_;
  const std::int64_t rate_;
  std::int64_t taken_ = 0;
};

/// Upper bounds of the histogram's buckets, in milliseconds.
const std::vector<double>& bounds_ms();

/// One way in a race: its schedule, its trace and its figures.
/// Lifetime/threads: one thread at a time
class Lane {
 public:
  Lane(core::Via via, const Plan& plan, TimePoint start);

  const core::Via via;
  const core::TraceContext trace = core::TraceContext::begin();  ///< of all its messages
  Schedule schedule;

  void sent() { ++sent_; }
  /// @param due when the request was due: from then on its caller waited
  void answered(TimePoint due, TimePoint now);
  void failed(std::string why);
  /// What the store has of its messages.
  void stored(std::int64_t copies) { copies_ = copies; }
  /// Less is stored than was answered; false where the store could not be asked.
  bool lacks_copies() const { return copies_ && *copies_ < answered_; }
  bool has_all_copies() const { return copies_ && *copies_ >= answered_; }

  /// The way as it stands in an event of progress; the rate is that of the last second.
  void write_progress(runtime::JsonWriter& json, TimePoint now);
  /// The same in the last event, with what is stored; the rate is that of the whole race.
  void write_end(runtime::JsonWriter& json, TimePoint now) const;

 private:
  void write(runtime::JsonWriter& json, double per_second, TimePoint now) const;
  const TimePoint start_;
  const std::int64_t payload_bytes_;
  std::int64_t sent_ = 0, answered_ = 0, errors_ = 0;
  std::string last_error_;
  std::optional<std::int64_t> copies_;
  TimePoint last_answer_;
  runtime::Buckets times_;  ///< milliseconds
  std::deque<std::pair<TimePoint, std::int64_t>> recent_;  ///< answered at the events of the last second
};

}  // namespace flexi::services::lab
