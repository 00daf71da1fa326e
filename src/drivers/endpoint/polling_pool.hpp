// SPDX-License-Identifier: Apache-2.0
#pragma once

// The first few sources of a login keep a connection each. Further ones take turns, and borrow a connection for each
// poll.
//
// Invariants: a source stays with one server instance, because what it has read from the catalog holds only there. A
// poll that stalls, on a lock or a full quota, stops counting against the limit, so it cannot starve the others.

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "core/result.hpp"
#include "drivers/endpoint/shared_by_key.hpp"

namespace flexi::drivers {

/// One source's access to the connections of its login.
/// @tparam Connection has `bool is_alive()`, which does not block
/// Lifetime/threads: one run of the source, on its thread. It is unusable after an error
template <class Connection>
class PollingPool {
 public:
  using Pointer = std::unique_ptr<Connection>;
  using Interrupted = std::function<bool()>;
  struct Options {
    std::string name;         ///< of the source, for errors
    std::string login;        ///< everything in which connections differ, including the server
    Interrupted interrupted;  ///< empty for a probe, which never waits for a turn
    std::function<core::Result<Pointer>(const Interrupted&)> connect;
    /// Prepares a connection for sharing.
    /// @return what tells its server from others behind the same address
    std::function<core::Result<std::string>(Connection&)> identify;
  };

  explicit PollingPool(Options options) : options_(std::move(options)), group_(shared_by_key<Group>(options_.login)) {
    const std::lock_guard lock(group_->mutex);
    is_shared_ = options_.interrupted && group_->dedicated >= kMaxDedicated;
    ++(is_shared_ ? group_->sharers : group_->dedicated);
  }
  PollingPool(const PollingPool&) = delete;
  PollingPool& operator=(const PollingPool&) = delete;

  ~PollingPool() {
    std::list<Idle> closed;
    const std::lock_guard lock(group_->mutex);
    --(is_shared_ ? group_->sharers : group_->dedicated);
    // After a failed poll, they may lead to a server that is gone.
    if (turn_ || group_->sharers == 0) closed.swap(group_->idle);
    end_turn();
  }

  bool is_shared() const { return is_shared_; }
  /// Whether so many polls have stalled that this one should fail rather than wait for a lock.
  bool is_congested() const {
    const std::lock_guard lock(group_->mutex);
    return is_shared_ && group_->turns.size() - group_->active_turns() >= kMaxStalled;
  }

  /// Does nothing if the source has kept its connection.
  core::Result<void> borrow(Pointer& connection) {
    if (connection) return core::ok();
    if (!is_shared_) {
      FLEXI_TRY(connection, options_.connect(options_.interrupted));
      return core::ok();
    }
    if (!await_turn()) return core::cancelled(options_.name + ": reading was interrupted");
    connection = take_idle();
    if (connection) return core::ok();
    interrupted_ = std::make_shared<Interrupted>(options_.interrupted);
    FLEXI_TRY(connection, options_.connect([current = interrupted_] { return *current && (*current)(); }));
    FLEXI_TRY(const auto instance, options_.identify(*connection));
    if (std::exchange(instance_, instance).value_or(instance) == instance) return core::ok();
    give_back(connection);
    return core::unavailable(options_.name + ": the server was restarted or replaced");
  }

  /// @param connection outside a transaction; a source that does not share keeps it
  void give_back(Pointer& connection) {
    if (!turn_) return;
    *interrupted_ = nullptr;
    std::list<Idle> closed;
    const std::lock_guard lock(group_->mutex);
    end_turn();
    auto& idle = group_->idle;
    idle.push_front({.connection = std::move(connection),
                     .instance = instance_,
                     .interrupted = std::move(interrupted_)});
    while (!idle.empty() && idle.size() + group_->active_turns() > group_->limit())
      closed.splice(closed.end(), idle, std::prev(idle.end()));
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kMaxDedicated = 4, kMaxShared = 7, kMaxStalled = 4;
  static constexpr std::chrono::milliseconds kStallTime{1'000}, kCheckInterval{250};

  struct Idle {
    Pointer connection;
    std::optional<std::string> instance;
    std::shared_ptr<Interrupted> interrupted;  ///< the connection calls it, and each borrower sets it
  };
  struct Group {
    std::mutex mutex;
    std::size_t dedicated = 0, sharers = 0;
    std::list<Idle> idle;                ///< most recently used first; closed outside the lock
    std::list<Clock::time_point> turns;  ///< when each running poll began
    std::list<std::condition_variable> waiting;

    std::size_t limit() const { return std::min(sharers, kMaxShared); }
    std::size_t active_turns() const {
      return static_cast<std::size_t>(std::ranges::count_if(turns, [since = Clock::now() - kStallTime](auto began) {
        return began > since;
      }));
    }
    void wake_next() {
      if (!waiting.empty()) waiting.front().notify_one();
    }
  };

  /// First come, first served.
  /// @return false: it was interrupted
  bool await_turn() {
    std::unique_lock lock(group_->mutex);
    const auto place = group_->waiting.emplace(group_->waiting.end());
    const auto is_due = [&] { return place == group_->waiting.begin() && group_->active_turns() < group_->limit(); };
    while (!turn_ && !options_.interrupted())
      if (place->wait_for(lock, kCheckInterval, is_due))
        turn_ = group_->turns.insert(group_->turns.end(), Clock::now());
    group_->waiting.erase(place);
    group_->wake_next();
    return turn_.has_value();
  }

  void end_turn() {
    if (turn_) group_->turns.erase(*turn_);
    turn_.reset();
    group_->wake_next();
  }

  Pointer take_idle() {
    std::list<Idle> taken;
    const std::lock_guard lock(group_->mutex);
    for (auto next = group_->idle.begin(); next != group_->idle.end();) {
      const auto each = next++;
      if (instance_ && each->instance != instance_) continue;
      taken.splice(taken.end(), group_->idle, each);
      if (!each->connection->is_alive()) continue;
      instance_ = each->instance;
      interrupted_ = each->interrupted;
      *interrupted_ = options_.interrupted;
      return std::move(each->connection);
    }
    return nullptr;
  }

  const Options options_;
  const std::shared_ptr<Group> group_;
  bool is_shared_ = false;
  std::optional<std::list<Clock::time_point>::iterator> turn_;
  std::optional<std::string> instance_;
  std::shared_ptr<Interrupted> interrupted_;  ///< of the borrowed connection
};

}  // namespace flexi::drivers
