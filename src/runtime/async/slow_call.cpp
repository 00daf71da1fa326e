// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/slow_call.hpp"

#include <algorithm>
#include <memory>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

#include "runtime/async/side_requests.hpp"

namespace flexi::runtime {

namespace {

constexpr std::chrono::milliseconds kCallPollInterval{100}, kSlowCallTime{1'000};
constexpr std::chrono::milliseconds kMaxCheckInterval{30'000}, kMaxCheckIntervalWhileLocked{5'000};

struct BlockedCalls {
  std::mutex mutex;
  std::set<BlockedCall*> calls;
  bool has_thread = false;
};

BlockedCalls& blocked_calls() {
  static auto* const calls = new BlockedCalls;  // never destroyed, because its thread may outlive main()
  return *calls;
}

}  // namespace

std::string lock_wait_text(const std::string& object, const std::string& holder) {
  return "a statement waits for a lock on " + object + ", held by " +
         (holder.empty() ? "a session that the server does not name" : holder);
}

SlowCall::SlowCall(std::function<LockCheck()> make_check) : make_check_(std::move(make_check)) {}

SlowCall::~SlowCall() {
  if (observer_ && !lock_.empty()) observer_->set_lock(this, {});
}

bool SlowCall::poll() {
  const auto now = Clock::now();
  const auto waited = now - started_at_;
  if (make_check_ && !signals_ && waited >= kCallPollInterval) signals_.emplace();
  if (signals_ && signals_->has_signal()) return false;
  if (waited < kSlowCallTime) return true;
  if (observer_ && observer_->is_stopping()) return false;
  if (check_.valid()) take_result();
  else if (make_check_) start_check(now);
  return true;
}

void SlowCall::start_check(Clock::time_point now) {
  const auto longest = lock_.empty() ? kMaxCheckInterval : kMaxCheckIntervalWhileLocked;
  const auto interval = std::clamp<Clock::duration>(checked_at_ - started_at_, kSlowCallTime, longest);
  if (now < checked_at_ + interval) return;
  const auto result = std::make_shared<std::promise<std::optional<std::string>>>();
  auto future = result->get_future();
  if (!start_side_request(SideRequest::lock_check, [result, check = make_check_()] { result->set_value(check()); }))
    return;
  check_ = std::move(future);
  checked_at_ = now;
}

void SlowCall::take_result() try {
  if (check_.wait_for(Clock::duration::zero()) != std::future_status::ready) return;
  auto found = check_.get();
  if (!found || *found == lock_) return;
  lock_ = std::move(*found);
  if (observer_) observer_->set_lock(this, lock_);
} catch (const std::future_error&) {
  // The check has thrown, so the server has not told.
}

BlockedCall::BlockedCall(std::function<LockCheck()> make_check, std::function<void()> interrupt)
    : call_(std::move(make_check)), interrupt_(std::move(interrupt)) {
  auto& blocked = blocked_calls();
  const std::lock_guard lock(blocked.mutex);
  blocked.calls.insert(this);
  if (blocked.has_thread) return;
  try {
    std::thread(poll_all).detach();
    blocked.has_thread = true;
  } catch (const std::system_error&) {
    // The call is left to its own time-out, and the next one tries again.
  }
}

const std::string& BlockedCall::end() {
  auto& blocked = blocked_calls();
  const std::lock_guard lock(blocked.mutex);
  blocked.calls.erase(this);
  return call_.lock();
}

void BlockedCall::poll_all() {
  auto& blocked = blocked_calls();
  for (bool has_calls = true; has_calls;) {
    std::this_thread::sleep_for(kCallPollInterval);
    const std::lock_guard lock(blocked.mutex);
    for (auto* each : blocked.calls)
      if (!each->call_.poll()) each->interrupt_();
    has_calls = !blocked.calls.empty();
    blocked.has_thread = has_calls;
  }
}

}  // namespace flexi::runtime
