// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/async_result.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <optional>
#include <vector>

#include "runtime/async/task_scope.hpp"

namespace flexi::runtime {

/// Runs many short tasks, as a server's calls, on coroutines of a TaskScope that it keeps: a new one for each costs
/// more than most tasks.
/// Lifetime/threads: the scope's thread; end() comes before the scope is joined
class CoroutinePool {
 public:
  explicit CoroutinePool(TaskScope& scope) : scope_(scope) {}
  CoroutinePool(const CoroutinePool&) = delete;
  CoroutinePool& operator=(const CoroutinePool&) = delete;

  /// `make(signal)` gives the task, which `signal` cancels for as long as it runs. What it does before it first waits
  /// is done on return.
  template <class Make>
  void run(Make make) {
    if (idle_.empty())
      return scope_.spawn_cancellable([&](boost::asio::cancellation_signal& signal) {
        return work(this, make(signal), &signal);
      });
    auto* worker = idle_.back();
    idle_.pop_back();
    worker->resume(make(*worker->signal));
  }
  /// Nothing is kept any more. Tasks may still be run.
  void end();

 private:
  /// Lives in its coroutine's frame.
  struct Worker {
    boost::asio::cancellation_signal* signal;
    std::optional<boost::asio::awaitable<void>> task;  ///< none: it ends
    std::optional<boost::asio::async_result<boost::asio::use_awaitable_t<>, void()>::handler_type> waiting{};

    void resume(std::optional<boost::asio::awaitable<void>> next);
  };
  static boost::asio::awaitable<void> work(CoroutinePool* pool, boost::asio::awaitable<void> task,
                                           boost::asio::cancellation_signal* signal);

  TaskScope& scope_;
  std::vector<Worker*> idle_;
  bool ended_ = false;
};

}  // namespace flexi::runtime
