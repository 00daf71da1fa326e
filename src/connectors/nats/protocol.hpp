// SPDX-License-Identifier: Apache-2.0
#pragma once

// The NATS client protocol. Source: https://docs.nats.io/reference/reference-protocols/nats-protocol

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::connectors::nats {

/// One operation from the server. It views the parsed bytes.
struct Frame {
  enum class Type { message, info, ping, pong, ok, error };

  Type type = Type::ok;
  std::uint64_t subscription = 0;
  std::string_view subject{}, reply{};
  std::string_view headers{};  ///< the whole block, from "NATS/1.0"
  std::string_view payload{};  ///< also the argument of INFO and -ERR

  /// "503" or "408 Request Timeout" in a message from the server itself; otherwise empty.
  std::string_view status() const;
};

enum class Parse { complete, incomplete, invalid };

/// Advances `input` only if the frame is complete.
Parse parse_frame(std::string_view& input, Frame& frame);

/// @param reply, headers may be empty
void append_publish(std::string& out, std::string_view subject, std::string_view reply, std::string_view headers,
                    std::string_view payload);

/// What the reply subject of a JetStream message says about it.
struct DeliveryInfo {
  std::uint64_t deliveries = 0, stream_sequence = 0, consumer_sequence = 0;
  std::uint64_t remaining = 0;  ///< messages that the consumer has not delivered yet

  static std::optional<DeliveryInfo> parse(std::string_view reply);
};

/// Whether every subject that matches `subject`, which may have wildcards, also matches `filter`.
bool subject_covers(std::string_view filter, std::string_view subject);

}  // namespace flexi::connectors::nats
