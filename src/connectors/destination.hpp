// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <string>

#include "connectors/driver_names.hpp"
#include "core/transport.hpp"
#include "drivers/wire/content.hpp"
#include "drivers/wire/ingress.hpp"

namespace flexi::connectors {

/// A message on its way to a destination.
struct Outgoing {
  /// The same at every attempt: a destination that knows ids stores it once. A key that a caller chose begins with its action: "orders.17".
  core::MessageId id;
  std::string action;
  Content content;
  core::Timestamp accepted_at{};
  /// What became of it: set by deliver(), which leaves it where the destination has the message for good. An error's kind says whether it
  /// may be tried again (docs/errors.md); `sent` is `maybe` where the destination may have it all the same.
  core::Result<void> answer = core::ok();
  bool duplicate = false;  ///< the destination had it already
};

/// A foreign system that messages go to: a topic, a table, a file.
/// Lifetime/threads: made by one thread, used and destroyed by another, which may wait for whatever it must
class Destination {
 public:
  static constexpr std::chrono::seconds kLongest{5};
  virtual ~Destination() = default;
  /// Delivers all that came while the last call ran, in this order, in as few steps as the system allows; connects where it must. Takes
  /// at most kLongest: what is not done by then is deadline_exceeded, and may come again.
  virtual void deliver(std::span<Outgoing> messages) = 0;
  /// Source::look()
  virtual core::Result<std::string> look() { return core::unimplemented("is not tried"); }
};

/// How long a destination may take nothing.
struct DestinationPatience {
  std::chrono::milliseconds outage{
      2'000};  ///< messages wait for it, so that they keep their order; then they go back to the queue, whose others want their places
  std::chrono::milliseconds stuck = Destination::kLongest;  ///< then only few more are handed to it
};

/// Its handler: whoever calls is answered when the destination has the message.
/// @param name for the log: Endpoint::name
std::unique_ptr<core::Client> connect(std::unique_ptr<Destination> destination, std::string name, const Process& process, DestinationPatience patience = {});

}  // namespace flexi::connectors
