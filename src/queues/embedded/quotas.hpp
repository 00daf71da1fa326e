// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace flexi::queues::embedded {

/// What each action uses of the queue's limits.
/// Lifetime/threads: any thread; a Usage lives as long as the Quotas
class Quotas {
 public:
  struct Usage {
    std::atomic<std::int64_t> messages{0}, bytes{0};  ///< queued, dead-lettered, or being published
    std::atomic<std::int64_t> waiters{0};             ///< callers that wait for `stored`
  };
  struct Totals {
    std::int64_t messages = 0, bytes = 0;
    std::int64_t most_messages = 0, most_bytes = 0;  ///< of any one action
  };

  Usage& of(const std::string& action) {
    std::lock_guard lock(mutex_);
    return usage_[action];
  }

  Totals totals() const {
    std::lock_guard lock(mutex_);
    Totals totals;
    for (auto& [action, usage] : usage_) {
      totals.messages += usage.messages;
      totals.bytes += usage.bytes;
      totals.most_messages = std::max(totals.most_messages, usage.messages.load());
      totals.most_bytes = std::max(totals.most_bytes, usage.bytes.load());
    }
    return totals;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, Usage> usage_;
};

}  // namespace flexi::queues::embedded
