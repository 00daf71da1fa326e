// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/coroutine_pool.hpp"

#include <boost/asio/this_coro.hpp>
#include <utility>

namespace flexi::runtime {

namespace asio = boost::asio;

namespace {
constexpr std::size_t kMostIdle = 64;
}

void CoroutinePool::Worker::resume(std::optional<asio::awaitable<void>> next) {
  task = std::move(next);
  auto resumed = std::move(*waiting);
  waiting.reset();
  std::move(resumed)();
}

asio::awaitable<void> CoroutinePool::work(CoroutinePool* pool, asio::awaitable<void> task,
                                          asio::cancellation_signal* signal) {
  co_await asio::this_coro::throw_if_cancelled(false);
  for (Worker worker{signal, std::move(task)}; worker.task;) {
    co_await std::move(*worker.task);
    worker.task.reset();
    const auto state = co_await asio::this_coro::cancellation_state;
    // One that was cancelled stays so.
    if (pool->ended_ || pool->idle_.size() >= kMostIdle || state.cancelled() != asio::cancellation_type::none) break;
    pool->idle_.push_back(&worker);
    co_await asio::async_initiate<const asio::use_awaitable_t<>,
                                  void()>([](auto resumed, Worker* idle) { idle->waiting.emplace(std::move(resumed)); },
                                          asio::use_awaitable, &worker);
  }
}

void CoroutinePool::end() {
  ended_ = true;
  for (auto* worker : std::exchange(idle_, {})) worker->resume(std::nullopt);
}

}  // namespace flexi::runtime
