// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/this_coro.hpp>
#include <memory>
#include <optional>

#include "core/call_context.hpp"
#include "core/result.hpp"
#include "runtime/async/unique_function.hpp"

namespace flexi::runtime {

template <class T>
class Completion;
template <class T>
boost::asio::awaitable<core::Result<T>> wait_for_completion(UniqueFunction<void(std::shared_ptr<Completion<T>>)> start, core::Error when_cancelled);

/// What every Completion has in common. It is compiled once: Asio's templates, made anew for each type that is waited for,
/// were most of what the compiler did.
class CompletionBase : public std::enable_shared_from_this<CompletionBase> {
 public:
  /// The waiter's executor: answers to many waiters of one executor can be posted there together.
  const boost::asio::any_io_executor& executor() const { return executor_; }
  /// False once answered or left. On executor()'s thread only.
  bool waiting() const { return !over_; }

 protected:
  explicit CompletionBase(boost::asio::any_io_executor executor) : executor_(std::move(executor)) {}
  ~CompletionBase() = default;

  /// Whether the caller is the first to answer, and may write the answer down.
  bool claim() { return !claimed_.exchange(true, std::memory_order_relaxed); }
  /// The answer is there: wakes the waiter. On executor()'s thread.
  void settle();
  /// … from any thread.
  void post_settle();

  template <class T>
  friend boost::asio::awaitable<core::Result<T>> wait_for_completion(UniqueFunction<void(std::shared_ptr<Completion<T>>)> start, core::Error when_cancelled);
  /// Suspends until it is settled, or the waiting coroutine is cancelled.
  /// Lifetime/threads: keeps nothing of `self`: those who may answer do, and where nobody does any more, the coroutine goes, too
  static boost::asio::awaitable<void> wait(std::shared_ptr<CompletionBase> self);

 private:
  void wake();
  boost::asio::any_io_executor executor_;
  boost::asio::cancellation_slot slot_;
  boost::asio::any_completion_handler<void()> handler_;
  std::atomic<bool> claimed_{false};
  bool over_ = false;
  bool answered_ = false;
};

/// One answer that another thread, or another coroutine, gives to a waiting coroutine. The waiter leaves early when it
/// is cancelled; a late answer is then dropped, so whoever answers need not know.
/// Lifetime/threads: complete() from any thread; resolve() on executor()'s thread only; the first answer counts
template <class T>
class Completion final : public CompletionBase {
 public:
  explicit Completion(boost::asio::any_io_executor executor) : CompletionBase(std::move(executor)) {}

  void complete(core::Result<T> result) {
    if (!claim()) return;
    result_.emplace(std::move(result));
    post_settle();
  }
  void resolve(core::Result<T> result) {
    if (!waiting() || !claim()) return;
    result_.emplace(std::move(result));
    settle();
  }

  template <class U>
  friend boost::asio::awaitable<core::Result<U>> wait_for_completion(UniqueFunction<void(std::shared_ptr<Completion<U>>)> start, core::Error when_cancelled);

 private:
  std::optional<core::Result<T>> result_;
};

/// Suspends until the Completion that `start` is given has been completed, or the waiting coroutine is cancelled.
/// @param start run before the coroutine suspends
/// @return what it was completed with; on cancellation `when_cancelled`
template <class T>
boost::asio::awaitable<core::Result<T>> wait_for_completion(UniqueFunction<void(std::shared_ptr<Completion<T>>)> start, core::Error when_cancelled) {
  auto completion = std::make_shared<Completion<T>>(co_await boost::asio::this_coro::executor);
  auto* mine = completion.get();  // alive while it wakes this coroutine
  {
    auto once = std::move(start);  // what it holds is not kept for as long as the coroutine waits
    once(completion);
  }
  co_await CompletionBase::wait(std::move(completion));
  if (!mine->answered_) co_return when_cancelled;
  co_return std::move(*mine->result_);
}

/// The error of a call that was cancelled while it waited: its deadline has passed, or its caller went away.
inline core::Error cancelled_error(core::Sent sent) {
  auto error = core::deadline_exceeded("the request was not answered in time");
  error.sent = sent;
  return error;
}

}  // namespace flexi::runtime
