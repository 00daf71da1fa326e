// SPDX-License-Identifier: Apache-2.0
#pragma once

// Optional interfaces of sources and destinations, which a copy uses before it reads anything. Each call takes at most
// five seconds.

#include <string>

#include "core/result.hpp"

namespace flexi::drivers {

/// A source that acknowledges messages to a queue or consumer group.
class QueueReader {
 public:
  virtual ~QueueReader() = default;
  /// Whether a first run that starts later still gets the messages that arrive until then.
  virtual core::Result<bool> can_start_later() = 0;
};

/// For an endpoint whose probe() does not tell whether a copy would work.
class FirstRunProbe {
 public:
  virtual ~FirstRunProbe() = default;
  /// Replaces probe(), and may have the side effects of starting the copy.
  virtual core::Result<std::string> probe_first_run() = 0;
};

/// A destination that discards messages while nobody subscribes, which no probe can detect.
class SubscriberCheck {
 public:
  virtual ~SubscriberCheck() = default;
  /// Makes deliveries fail until a message has reached a subscriber.
  virtual void require_first_subscriber() = 0;
};

}  // namespace flexi::drivers
