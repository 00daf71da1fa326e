// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "pipeline/status.hpp"

namespace flexi::apps {

/// Tells the user once why a copy that has nothing left to do keeps running.
/// Lifetime/threads: one thread
class FollowingNotice {
 public:
  /// Call it several times a second.
  /// @return the text, when it is due
  std::optional<std::string> check(const pipeline::Status& status, std::chrono::steady_clock::time_point now);
  bool is_shown() const { return is_shown_; }

 private:
  std::chrono::steady_clock::time_point active_at_ = std::chrono::steady_clock::now();
  std::uint64_t committed_ = 0;
  int times_caught_up_ = 0;
  bool is_shown_ = false;
};

}  // namespace flexi::apps
