// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the hook requests whose signatures did not match.
//
// Invariant: anyone can send them, so they are bounded per action, and never touch the journal or wait for a sync.
// Format: the file ACTION/MICROSECONDS has the version "1", the reason, the sender, the ReceivedRequest and the body,
// as core::append_sized() writes them. Recovery: the folder is listed at start-up. A file that a crash has cut short
// cannot be read, and expires.

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "transports/http/received_request.hpp"

namespace flexi::transports::http {

struct RefusedRequest {
  std::int64_t unix_micros = 0;  ///< when it arrived; unique within its action
  std::string reason{}, sender{};
  ReceivedRequest request{};
  std::string body{};
};

/// Lifetime/threads: any thread
class RefusedRequests {
 public:
  struct Limits {
    std::chrono::milliseconds retention{0};
    std::uint64_t max_bytes = 0;
  };

  explicit RefusedRequests(std::filesystem::path folder);

  /// The requests of other actions stay until they expire.
  void set_limits(const std::map<std::string, Limits>& limits);
  /// Stores it under the current time, and deletes the oldest to make room.
  /// @return why it is not kept, although the action keeps some
  core::Result<void> add(const std::string& action, const RefusedRequest& refused);
  /// The times of each action's requests, oldest first.
  std::map<std::string, std::vector<std::int64_t>> list();
  core::Result<RefusedRequest> read(const std::string& action, std::int64_t unix_micros) const;
  void remove(const std::string& action, std::int64_t unix_micros);

 private:
  struct Kept {
    Limits limits{};
    std::map<std::int64_t, std::uint64_t> sizes{};  ///< by time
    std::uint64_t bytes = 0;
  };

  std::filesystem::path path_of(const std::string& action, std::int64_t unix_micros) const;
  // These need the mutex.
  void erase(const std::string& action, std::int64_t unix_micros);
  void trim();
  void start_expiry();

  const std::filesystem::path folder_;
  std::mutex mutex_;
  std::map<std::string, Kept> actions_;
  std::condition_variable_any never_notified_;
  std::jthread expiry_;  ///< runs once a request has been kept
};

}  // namespace flexi::transports::http
