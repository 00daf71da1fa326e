// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/side_requests.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace flexi::runtime {

namespace {

/// Each lock check takes a connection from a server that may be short of them.
constexpr int kMaxCancels = 256, kMaxLockChecks = 4;
constexpr std::chrono::seconds kCancelWait{2};

struct RunningRequests {
  std::mutex mutex;
  std::condition_variable ended;
  int cancels = 0, lock_checks = 0;
  std::chrono::steady_clock::time_point last_cancel_at{};
  bool is_exiting = false;

  int& count_of(SideRequest kind) { return kind == SideRequest::cancel ? cancels : lock_checks; }
};

RunningRequests& running_requests() {
  static auto* const requests = new RunningRequests;  // never destroyed, because its threads may outlive main()
  return *requests;
}

/// The later exit handlers would free OpenSSL's state under a request that is still running.
void end_side_requests(int status, void* /*unused*/) {
  await_cancels();
  auto& requests = running_requests();
  const std::lock_guard lock(requests.mutex);
  requests.is_exiting = true;
  if (requests.cancels + requests.lock_checks == 0) return;
  std::cout.flush();
  (void)std::fflush(nullptr);
  std::_Exit(status);
}

void try_side_request(const std::function<void()>& request) {
  try {
    request();
  } catch (const std::exception&) {
    // Like a request that the server has refused.
  }
}

void run_side_request(SideRequest kind, std::function<void()> request) {
  try {
    // A thread frees its state in OpenSSL after its function has returned, and only join() waits for that.
    std::thread(try_side_request, std::move(request)).join();
  } catch (const std::system_error&) {
    // There is no thread for it, so it is not sent.
  }
  auto& requests = running_requests();
  const std::lock_guard lock(requests.mutex);
  --requests.count_of(kind);
  requests.ended.notify_all();
}

}  // namespace

bool start_side_request(SideRequest kind, std::function<void()> request) try {
  [[maybe_unused]] static const int registered = ::on_exit(end_side_requests, nullptr);
  auto& requests = running_requests();
  const std::lock_guard lock(requests.mutex);
  const int limit = kind == SideRequest::cancel ? kMaxCancels : kMaxLockChecks;
  if (requests.is_exiting || requests.count_of(kind) >= limit) return false;
  std::thread(run_side_request, kind, std::move(request)).detach();
  ++requests.count_of(kind);
  if (kind == SideRequest::cancel) requests.last_cancel_at = std::chrono::steady_clock::now();
  return true;
} catch (const std::system_error&) {
  return false;
}

void await_cancels() {
  auto& requests = running_requests();
  std::unique_lock lock(requests.mutex);
  const auto deadline = requests.last_cancel_at + kCancelWait;
  requests.ended.wait_until(lock, deadline, [&requests] { return requests.cancels == 0; });
}

}  // namespace flexi::runtime
