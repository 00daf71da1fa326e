// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "core/destination.hpp"
#include "core/transport.hpp"
#include "runtime/telemetry/log_sink.hpp"

namespace flexi::pipeline {

struct DestinationClientOptions {
  /// Whether the first calls of an outage are retried for two seconds before they fail.
  bool wait_for_outages = true;
  /// When one delivery has taken this long, only a few more calls may wait for it.
  std::chrono::milliseconds stuck_after = core::Destination::kTimeout;
};

/// Adapts a destination to callers that have no journal: the RabbitMQ listener and alerts. Concurrent calls are
/// delivered as one batch, in the order in which they were made.
///
/// Calls that start together on one executor fail together: if the destination fails, all that are unfinished return
/// `unavailable`, so a caller that retries them before it sends more keeps their order. A rejected record never returns
/// a transient error.
/// @param action "orders"
/// @param name   of the destination, for the log
std::unique_ptr<core::Client> make_destination_client(std::unique_ptr<core::Destination> destination,
                                                      std::string action, std::string name, runtime::LogSink& log,
                                                      DestinationClientOptions options = {});

}  // namespace flexi::pipeline
