// SPDX-License-Identifier: Apache-2.0
#pragma once

// What all database drivers do while a call gets no answer: they notice a stop, and ask the server on another
// connection whether the call waits for a lock. A call that is answered within a second causes no request.

#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <string>

#include "runtime/async/deferred_signals.hpp"
#include "runtime/async/wait_observer.hpp"

namespace flexi::runtime {

/// Runs on another thread, possibly after the call has ended, so it owns all that it uses.
/// @return lock_wait_text(); empty: the call waits for no lock; none: the server has not told
using LockCheck = std::function<std::optional<std::string>()>;

/// @param holder empty: it is unknown
std::string lock_wait_text(const std::string& object, const std::string& holder);

/// One wait of a driver that polls. It reports to the WaitObserver of the thread that creates it.
/// Lifetime/threads: one thread at a time. Start the cancel of an abandoned call before destroying this
class SlowCall {
 public:
  /// @param make_check empty: the call does not run on a server
  explicit SlowCall(std::function<LockCheck()> make_check);
  SlowCall(const SlowCall&) = delete;
  SlowCall& operator=(const SlowCall&) = delete;
  ~SlowCall();

  /// Does not block. Call it about ten times a second.
  /// @return false: abandon the call, because its task or the process is stopping
  bool poll();
  /// The result of the last check. Empty: no lock is known.
  const std::string& lock() const { return lock_; }

 private:
  using Clock = std::chrono::steady_clock;

  void start_check(Clock::time_point now);
  void take_result();

  const std::function<LockCheck()> make_check_;
  WaitObserver* const observer_ = WaitObserver::current();
  const Clock::time_point started_at_ = Clock::now();
  Clock::time_point checked_at_ = started_at_;
  std::future<std::optional<std::string>> check_;
  std::string lock_;
  std::optional<DeferredSignals> signals_;
};

/// A SlowCall for a library that blocks. One thread polls all of them, and ends when there are none.
/// Lifetime/threads: the calling thread. The functions run on the polling one, never after end(), and must not block
class BlockedCall {
 public:
  /// @param interrupt makes the library return; called at each poll of a stop
  BlockedCall(std::function<LockCheck()> make_check, std::function<void()> interrupt);
  BlockedCall(const BlockedCall&) = delete;
  BlockedCall& operator=(const BlockedCall&) = delete;
  ~BlockedCall() { end(); }

  /// When the library has returned.
  /// @return SlowCall::lock()
  const std::string& end();

 private:
  static void poll_all();

  SlowCall call_;
  const std::function<void()> interrupt_;
};

}  // namespace flexi::runtime
