// SPDX-License-Identifier: Apache-2.0
// The position in a RabbitMQ stream, which the broker does not track for AMQP consumers.
//
// Format: "GENERATION first", "GENERATION since UNIX_SECONDS" or "GENERATION after OFFSET CHECKSUM". The generation
// counts how often the
//   stream was found to be recreated, so that equal messages at reused offsets get different ids.
// Recovery: reading resumes at the last message read, not after it. If that message has changed, the stream is a new
// one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "drivers/amqp/wire.hpp"

namespace flexi::connectors::amqp {

/// The name of both the consumer argument and the header of each delivery.
inline constexpr std::string_view kStreamOffset = "x-stream-offset";

struct StreamPosition {
  enum class Kind : std::uint8_t { first, since, after };

  std::uint64_t generation = 0;
  Kind kind = Kind::first;
  std::int64_t value = 0;  ///< the time or the offset
  std::uint64_t checksum = 0;

  /// None: the text is empty or not a position.
  static std::optional<StreamPosition> parse(const std::string& text);
  std::string format() const;
  amqp_field_value_t consumer_argument() const;

  /// Whether the first delivery after resuming shows that the stream has been recreated.
  bool is_contradicted_by(std::int64_t offset, const drivers::amqp::Message& message) const;
  void advance(std::int64_t offset, const drivers::amqp::Message& message);
};

}  // namespace flexi::connectors::amqp
