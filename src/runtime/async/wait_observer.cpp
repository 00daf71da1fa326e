// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/wait_observer.hpp"

namespace flexi::runtime {

namespace {

thread_local WaitObserver* current_observer = nullptr;

}  // namespace

WaitObserver::Scope::Scope(WaitObserver* observer) : outer_(std::exchange(current_observer, observer)) {}
WaitObserver::Scope::~Scope() { current_observer = outer_; }

WaitObserver* WaitObserver::current() { return current_observer; }

void WaitObserver::set_lock(const void* call, const std::string& lock) {
  {
    const std::lock_guard guard(mutex_);
    if (lock.empty()) locks_.erase(call);
    else locks_[call] = lock;
    if (lock.empty() || lock == announced_) return;
    announced_ = lock;
  }
  if (on_lock_) on_lock_(lock);
}

std::string WaitObserver::lock() const {
  const std::lock_guard guard(mutex_);
  return locks_.empty() ? std::string() : locks_.begin()->second;
}

}  // namespace flexi::runtime
