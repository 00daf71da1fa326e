// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "core/request.hpp"

namespace flexi::services::access {

/// Counts each user's delayed requests of each action until they are due. Anonymous callers count as one user.
/// It is in memory, and is filled from the queue at start-up, whose limits therefore bound it.
/// Lifetime/threads: any thread
class DelayQuota {
 public:
  struct Delayed {
    std::string action, caller;  ///< as CallContext::caller
    core::Timestamp due{};
  };

  /// @return false, and counts nothing, if the user has `limit` requests waiting
  bool reserve(const Delayed& request, std::int64_t limit, core::Timestamp now = std::chrono::system_clock::now());
  /// Undoes reserve() for a request that was not stored.
  void release(const Delayed& request);

 private:
  using Counts = std::map<std::pair<std::string, std::string>, std::int64_t>;  ///< by action and user
  using Waiting = std::multimap<core::Timestamp, Counts::iterator>;
  static Counts::key_type key_of(const Delayed& request);
  void remove(Waiting::iterator entry);

  std::mutex mutex_;
  Counts counts_;
  Waiting waiting_;
};

}  // namespace flexi::services::access
