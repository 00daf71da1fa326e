// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <mutex>
#include <unordered_map>

#include "core/handler.hpp"
#include "runtime/async/completion.hpp"
#include "runtime/policies/clock.hpp"

namespace flexi::services::broker {

/// The successful answers of custom services to requests with an idempotency key, in memory. An answer is found only by
/// the same caller, action, id and payload. Failures and a queue's "queued" are never kept. The oldest answers are
/// evicted first.
/// Lifetime/threads: any thread; outlives its calls
class AnswerCache {
 public:
  struct Limits {
    std::chrono::milliseconds keep{};
    std::size_t max_bytes = 0;
  };
  explicit AnswerCache(Limits limits, runtime::policies::Now now = runtime::policies::steady_now)
      : limits_(limits), now_(std::move(now)) {}

  /// Calls `service` unless its answer is known. A repeat waits for a call that is still running, and makes its own if
  /// that one fails.
  core::awaitable<core::Result<core::Reply>> call(core::Handler& service, core::Request request,
                                                  core::CallContext context);
  /// As call(), but repeats do not wait for each other, because the listener behind `queue` may use this cache too.
  core::awaitable<core::Result<core::Reply>> publish(core::Handler& queue, core::Request request,
                                                     core::CallContext context);

 private:
  using Waiter = std::shared_ptr<runtime::Completion<void>>;
  struct Expiry {
    std::string key;
    std::chrono::steady_clock::time_point at;
    std::size_t bytes = 0;
  };
  class Claim;

  bool applies_to(const core::Request& request) const;
  core::awaitable<core::Result<core::Reply>> call_once(core::Handler& service, core::Request request,
                                                       core::CallContext context);
  core::awaitable<core::Result<core::Reply>> publish_once(core::Handler& queue, core::Request request,
                                                          core::CallContext context);
  core::awaitable<core::Result<void>> wait_for_call(std::string key, core::CallContext::Clock::time_point deadline);
  std::optional<core::Reply> find(const std::string& key);
  void store(const std::string& key, const core::Reply& reply);
  void evict();  ///< requires `mutex_`

  const Limits limits_;
  const runtime::policies::Now now_;
  std::mutex mutex_;
  std::unordered_map<std::string, core::Reply> answers_;
  std::deque<Expiry> expiries_;  ///< one for each answer, oldest first
  std::size_t bytes_ = 0;
  std::unordered_map<std::string, std::vector<Waiter>> running_;
};

}  // namespace flexi::services::broker
