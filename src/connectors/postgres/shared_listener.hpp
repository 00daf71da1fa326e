// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {

/// One LISTEN connection for many sources. Whenever a notification may have been missed, it counts one.
/// Lifetime/threads: any thread; it has one of its own
class SharedListener {
 public:
  explicit SharedListener(TableAddress address);
  ~SharedListener();

  /// The first call subscribes.
  /// @param seen the channel's count of notifications, at first 0
  /// @return whether it has changed
  bool wait(const std::string& channel, std::uint64_t& seen, std::chrono::milliseconds timeout);

 private:
  struct Channel {
    std::uint64_t notifications = 0;
    bool is_subscribed = false;
    std::condition_variable changed;
  };

  void run();
  core::Result<void> listen();
  std::vector<std::string> take_new_channels();
  void notify(const std::string& name);

  const TableAddress address_;
  std::mutex mutex_;
  std::map<std::string, Channel> channels_;
  std::atomic<bool> is_stopping_ = false;
  std::condition_variable stopped_;
  std::thread thread_;
};

}  // namespace flexi::connectors::postgres
