// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>

#include "core/reply.hpp"

namespace flexi::services::broker {

/// Tells a service that is down behind a proxy from a message that breaks it. Both end in a lost connection or a 502,
/// but only in an outage does the service answer nothing in between.
/// Lifetime/threads: any thread
class OutageDetector {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::days kLongestOutage{3};  ///< as for webhooks; afterwards attempts count again
  /// Without later attempts, an old failure says nothing about the present.
  static constexpr std::chrono::hours kReportFor{1};

  /// Records the result of a call.
  /// @return whether it failed because of an outage, so that a queue should not count it
  bool observe(const core::Result<core::Reply>& result, Time now);
  /// The last error of the current outage; empty: there is none.
  std::string failure(Time now) const;

 private:
  mutable std::mutex mutex_;
  std::optional<Time> since_;  ///< the first failure after the last answer
  Time failed_at_{};
  std::string failure_;
};

}  // namespace flexi::services::broker
