// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "core/destination.hpp"

namespace flexi::pipeline {

/// The bytes that a destination is offered at once. They shrink after a time-out or a lost connection, down to a single
/// record, and grow as fast as the deliveries' durations allow.
class BatchSize {
 public:
  explicit BatchSize(std::size_t max_bytes) : max_bytes_(max_bytes), bytes_(max_bytes) {}

  /// A batch has at least one record, however large.
  std::size_t bytes() const { return bytes_; }
  void isolate() { bytes_ = 0; }

  void report(std::size_t offered_bytes, std::chrono::nanoseconds duration, const core::Result<void>& result) {
    constexpr std::chrono::milliseconds kQuick{500}, kModerate{1'500};
    if (result) {
      const auto base = std::max(bytes_, offered_bytes);
      bytes_ = std::min(duration < kQuick ? 4 * base : duration < kModerate ? 2 * base : base + base / 8, max_bytes_);
    } else if (result.error().sent == core::Sent::maybe || duration > core::Destination::kTimeout / 2) {
      bytes_ = std::min(bytes_, offered_bytes / 4);
    }
  }

 private:
  std::size_t max_bytes_, bytes_;
};

}  // namespace flexi::pipeline
