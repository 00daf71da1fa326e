// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/cancellation_signal.hpp>
#include <cstdint>
#include <map>

#include "core/handler.hpp"
#include "runtime/async/task_scope.hpp"
#include "runtime/async/unique_function.hpp"

namespace flexi::transports {

/// The calls that handlers run for one connection. Each ends by its deadline, with its caller, or with the server.
/// Lifetime/threads: the thread of `scope`; outlives its calls, which may keep it by what `done` holds
class RunningCalls {
 public:
  using Clock = core::CallContext::Clock;
  using Done = runtime::UniqueFunction<void(core::Result<core::Reply>)>;

  explicit RunningCalls(runtime::TaskScope& scope) : scope_(scope) {}

  /// @param done gets the answer, once
  /// @return the call's number
  std::uint64_t begin(core::Handler& handler, core::Request request, core::CallContext context, Done done);
  /// Its caller does not want it any more.
  void leave(std::uint64_t number);
  void leave_all();
  /// Ends what is late. Called again and again: a handler between two waits does not notice the first time.
  void tick(Clock::time_point now, Clock::time_point stop_at);
  std::size_t size() const { return calls_.size(); }

 private:
  enum class Cancelled { no, late, left, stopping };
  struct Call {
    Clock::time_point deadline;
    boost::asio::cancellation_signal* signal = nullptr;
    Cancelled cancelled = Cancelled::no;
  };
  boost::asio::awaitable<void> run(std::uint64_t number, core::Handler& handler, core::Request request,
                                   core::CallContext context, Done done);
  static core::Error why(Cancelled cancelled, const core::Error& error);

  runtime::TaskScope& scope_;
  std::map<std::uint64_t, Call> calls_;
  std::uint64_t last_ = 0;
};

}  // namespace flexi::transports
