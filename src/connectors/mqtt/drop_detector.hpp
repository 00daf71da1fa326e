// SPDX-License-Identifier: Apache-2.0
#pragma once

// MQTT does not report the messages that a server drops from a full queue. But mosquitto gives each message the
// session's next packet id before it decides whether to queue it, so a drop leaves a gap. Other servers choose ids
// freely (MQTT 5, section 2.2.1), so gaps count only after many consecutive ids, and not among the lowest ones, which a
// server may reuse. An id shortly before the latest is a message that was sent again.

#include <cstdint>
#include <utility>

namespace flexi::connectors::mqtt {

/// Lifetime/threads: of one connection
class DropDetector {
 public:
  /// @param window how many messages the server may leave unacknowledged, which bounds the ids of one that reuses them
  explicit DropDetector(int window) : window_(window) {}

  /// @param packet_id 1 to 65,535
  void note(int packet_id) {
    const int step = (packet_id - latest_ + kIdCount) % kIdCount;
    if (latest_ != 0 && (step == 0 || step >= kIdCount - kMaxResent)) return;
    latest_ = packet_id;
    consecutive_ = step == 1 ? consecutive_ + 1 : 1;
    is_sequential_ |= consecutive_ >= kMinConsecutive;
    if (is_sequential_ && packet_id > window_) dropped_ += static_cast<std::uint64_t>(step - 1);
  }

  /// Since the last call. A lower bound, because ids wrap.
  std::uint64_t take_dropped() { return std::exchange(dropped_, 0); }

 private:
  static constexpr int kIdCount = 65'535, kMinConsecutive = 100, kMaxResent = 4'096;

  const int window_;
  int latest_ = 0;
  std::int64_t consecutive_ = 0;
  std::uint64_t dropped_ = 0;
  bool is_sequential_ = false;
};

}  // namespace flexi::connectors::mqtt
