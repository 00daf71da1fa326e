// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/steps.hpp"
#include "steps/call_history.hpp"
#include "steps/environment.hpp"

namespace flexi::steps {

/// The concurrent calls of one `call` step. A final answer is kept while its record may come again.
/// Lifetime/threads: the step's thread; shared with the calls in flight, whose answers may outlive the step
class ServiceCalls : public std::enable_shared_from_this<ServiceCalls> {
 public:
  struct Call {
    core::Request request;
    const core::Entry* entry;  ///< valid until end_run()
  };

  /// @param service outlives all calls of these methods
  ServiceCalls(const Environment::Service& service, const Environment& environment);

  /// Sends the call ahead of its turn, unless the service is failing.
  void prefetch(Call call, const core::Steps::Sink& sink);
  /// @param attempts as in Context
  /// @return the reply, which is valid until end_run(); errors are those of Step::apply()
  core::Result<const core::Reply*> await(Call call, const core::Steps::Sink& sink, std::int64_t* attempts);
  void end_run(bool is_complete);

 private:
  using Lock = std::unique_lock<std::mutex>;
  struct State {
    CallHistory::Sequence sequence = 0;
    std::chrono::steady_clock::time_point sent_at{};
    std::optional<core::Result<core::Reply>> answer{};
    bool is_wanted = true;
    std::int64_t attempts = 1;  ///< that count against a message which is given up

    bool needs_retry() const;
    std::size_t reply_bytes() const;
  };

  /// @return false: the flow is stopping
  bool wait(Lock& lock, const core::Steps::Sink& sink, const std::function<bool()>& ready);
  /// Unless it has been sent.
  /// @return null: the flow is stopping
  const State* send(Lock& lock, Call call, const core::Steps::Sink& sink);
  void offer_as_probe(Call call);
  void on_answer(const std::string& id, core::Result<core::Reply> answer);
  /// Makes the error a rejection once the message has failed often enough.
  void count_failure(const std::string& id, State& state, core::Error& error);
  core::Error classify(const std::string& id, core::Error error) const;

  const Environment::Service& service_;
  const std::size_t concurrency_;
  const std::chrono::milliseconds timeout_;
  const std::int64_t max_attempts_;
  const bool has_own_retry_;  ///< the action's `retry` alone decides when a message is given up

  std::mutex mutex_;  ///< the members below
  std::condition_variable answered_;
  std::map<std::string, State> states_;  ///< by id
  CallHistory history_;
  std::optional<Call> probe_;  ///< shows whether a failing service answers another message than the oldest
  std::size_t in_flight_ = 0, answer_bytes_ = 0;
  bool is_down_ = false;  ///< then only the oldest message is sent
};

}  // namespace flexi::steps
