// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/deferred_signals.hpp"

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <mutex>
#include <system_error>
#include <thread>

#include "runtime/async/side_requests.hpp"

namespace flexi::runtime {

namespace {

using SignalHandler = void (*)(int);

constinit std::mutex deferral_mutex;
constinit std::atomic<int> deferrals = 0, deferred_signal = 0;

[[noreturn]] void die_of(int signal) {
  constexpr int kShellOffset = 128;
  (void)std::signal(signal, SIG_DFL);
  (void)std::raise(signal);
  std::_Exit(kShellOffset + signal);  // the first process of a container ignores it
}

void defer_signal(int signal) {
  const bool is_second = deferred_signal.exchange(signal) != 0;
  if (is_second || deferrals == 0) die_of(signal);
}

void replace_handlers(SignalHandler expected, SignalHandler wanted) {
  for (const int signal : {SIGINT, SIGTERM}) {
    struct sigaction action{};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != expected) continue;
    action.sa_handler = wanted;
    action.sa_flags = SA_RESTART | SA_NODEFER;
    ::sigaction(signal, &action, nullptr);
  }
}

[[noreturn]] void die_after_cancels() {
  constexpr std::chrono::milliseconds kUntilAllHaveNoticed{300};
  std::this_thread::sleep_for(kUntilAllHaveNoticed);
  await_cancels();
  die_of(deferred_signal);
}

}  // namespace

DeferredSignals::DeferredSignals() {
  const std::lock_guard lock(deferral_mutex);
  if (++deferrals == 1) replace_handlers(SIG_DFL, defer_signal);
}

DeferredSignals::~DeferredSignals() {
  {
    const std::lock_guard lock(deferral_mutex);
    if (--deferrals == 0) replace_handlers(defer_signal, SIG_DFL);
  }
  if (deferred_signal != 0) die_after_cancels();
}

bool DeferredSignals::has_signal() {
  if (deferred_signal == 0 || is_ending_) return is_ending_;
  is_ending_ = true;
  try {
    std::thread(die_after_cancels).detach();  // the caller may be blocked by a frozen server
  } catch (const std::system_error&) {
    die_of(deferred_signal);
  }
  return true;
}

}  // namespace flexi::runtime
