// SPDX-License-Identifier: Apache-2.0
#pragma once

// The JetStream API: JSON requests to "$JS.API.…". Source: nats-server 2.9, server/jetstream_api.go and
// server/errors.json

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "connectors/nats/client.hpp"
#include "core/request.hpp"

namespace flexi::connectors::nats {

inline constexpr std::uint64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

struct StreamInfo {
  std::uint64_t created_ns = 0;  ///< distinguishes it from an earlier stream with the same name
  std::vector<std::string> subjects{};
  std::chrono::nanoseconds duplicate_window{};
  std::uint64_t first_sequence = 0, last_sequence = 0;
  std::uint64_t max_message_bytes = kUnlimited;
  /// Until it refuses new messages (`discard: new`).
  std::uint64_t free_messages = kUnlimited, free_bytes = kUnlimited;
  bool keeps_history = false;  ///< neither an acknowledgement nor a newer message of the subject removes a message

  bool ignores_consumers = false;  ///< its retention is by limits alone
  bool needs_interest = false;     ///< it keeps messages only for the consumers that exist
  bool can_fill_up() const { return free_messages != kUnlimited || free_bytes != kUnlimited; }
};

struct ConsumerInfo {
  std::string stream, name, filter;
  std::string config;  ///< JSON
  bool has_bodies = true, expects_acks = true;
  std::uint64_t max_deliveries = kUnlimited;
  std::chrono::nanoseconds ack_wait{};
  std::uint64_t max_ack_pending = 0, max_waiting_pulls = 0, max_pull_messages = 0, max_pull_bytes = 0;
  std::chrono::nanoseconds max_pull_time{};
  std::uint64_t ack_floor = 0, last_delivered = 0;  ///< stream sequences
  std::uint64_t deliveries = 0;                     ///< the consumer sequence
  std::optional<core::Timestamp> last_delivery_at;
  std::uint64_t unacknowledged = 0, undelivered = 0, waiting_pulls = 0;
};

/// Where a scan begins: at `sequence`, or at `time` if that is 0.
struct ScanStart {
  std::uint64_t sequence = 0;
  core::Timestamp time{};
};

/// Requests about the client's subject, with a common deadline.
/// Errors: not_found for a missing stream or consumer, invalid_argument if the server refuses the request, otherwise as
/// Client.
class JetStreamApi {
 public:
  JetStreamApi(Client& client, Clock::time_point deadline)
      : client_(client), server_(client.server()), deadline_(deadline) {}

  /// @param previous the last result. A subject that had a stream never falls back to core NATS, which would lose
  /// messages
  /// @return the stream that stores the subject; empty for core NATS
  core::Result<std::string> find_stream(const std::string& previous);
  core::Result<StreamInfo> stream_info(const std::string& stream);

  core::Result<ConsumerInfo> consumer_info(const std::string& stream, const std::string& name);
  /// Creates the durable pull consumer unless it exists.
  /// @param deliver_policy "all" or "new"
  core::Result<ConsumerInfo> open_consumer(const std::string& stream, const std::string& name,
                                           std::string_view deliver_policy);
  /// A pull consumer, which the server removes once it is idle.
  core::Result<ConsumerInfo> create_viewer(const std::string& stream, std::string_view deliver_policy);
  /// A pull consumer of headers, which the server removes once it is idle.
  core::Result<ConsumerInfo> create_scanner(const std::string& stream, const ScanStart& start);

 private:
  Client& client_;
  const Server& server_;
  const Clock::time_point deadline_;
};

struct PullRequest {
  std::uint64_t messages = 0, bytes = kUnlimited;
  std::chrono::nanoseconds wait{};  ///< zero: only what is available now
};

/// Queues a request, which must be within the consumer's limits. The messages arrive at `inbox`.
void pull(Client& client, const ConsumerInfo& consumer, const Client::Inbox& inbox, const PullRequest& request);

struct PublishAck {
  std::uint64_t sequence = 0;
  bool duplicate = false;
};

/// @return invalid_argument if the stream can never store this message; unavailable if it refused it for another reason
core::Result<PublishAck> parse_publish_ack(const Frame& reply, const std::string& endpoint_name);

/// Further checks of the subject's stream.
using StreamCheck = std::function<core::Result<void>(JetStreamApi&, const std::string& name, const StreamInfo&)>;

/// Source::probe() and Destination::probe().
core::Result<std::string> probe_subject(const Server& server, const StreamCheck& check = {});

}  // namespace flexi::connectors::nats
