// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "core/timestamp.hpp"

namespace flexi::pipeline {

/// Decides when a source that has failed counts as recovered. If its last run connected and then failed without
/// progress, as on a locked table, another connection proves nothing. The next run must then make progress. An idle
/// source may be unable to show any, so outlasting the failed run is enough too.
class Probation {
 public:
  void observe_connection(core::Timestamp now) { connected_at_ = connected_at_.value_or(now); }
  /// It has read records, or has found that there are none.
  void observe_progress() { has_progressed_ = connected_at_.has_value(); }

  void observe_failure(core::Timestamp now) {
    // A run that has lasted longer was idle rather than blocked.
    constexpr Duration kLongestBlock = std::chrono::minutes(2);
    constexpr Duration kLeastMargin = std::chrono::seconds(1), kLongestMargin = std::chrono::seconds(10);
    const auto lasted = now - connected_at_.value_or(now);
    const bool was_blocked = connected_at_ && !has_progressed_ && lasted <= kLongestBlock;
    length_ = was_blocked ? lasted + std::clamp(lasted, kLeastMargin, kLongestMargin) : Duration();
    connected_at_.reset();
    has_progressed_ = false;
  }

  bool is_over(core::Timestamp now) const {
    return connected_at_ && (has_progressed_ || length_ == Duration() || now >= *connected_at_ + length_);
  }

 private:
  using Duration = core::Timestamp::duration;

  std::optional<core::Timestamp> connected_at_;  ///< in this run
  bool has_progressed_ = false;
  Duration length_{};
};

}  // namespace flexi::pipeline
