// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/stream_position.hpp"

#include <sstream>

#include "runtime/text/murmur.hpp"

namespace flexi::connectors::amqp {

namespace {

/// Covers only the body, because the headers of a stored message depend on the version of the broker that delivers it.
std::uint64_t checksum_of(const drivers::amqp::Message& message) { return runtime::murmur64(message.body); }

}  // namespace

std::optional<StreamPosition> StreamPosition::parse(const std::string& text) {
  StreamPosition position;
  std::string word;
  std::istringstream(text) >> position.generation >> word >> position.value >> position.checksum;
  if (word != "first") position.kind = word == "since" ? Kind::since : Kind::after;
  return position.format() == text ? std::optional(position) : std::nullopt;
}

std::string StreamPosition::format() const {
  const auto prefix = std::to_string(generation);
  if (kind == Kind::first) return prefix + " first";
  if (kind == Kind::since) return prefix + " since " + std::to_string(value);
  return prefix + " after " + std::to_string(value) + " " + std::to_string(checksum);
}

amqp_field_value_t StreamPosition::consumer_argument() const {
  if (kind == Kind::first) return {AMQP_FIELD_KIND_UTF8, {.bytes = drivers::amqp::bytes_of("first")}};
  if (kind == Kind::since) return {AMQP_FIELD_KIND_TIMESTAMP, {.u64 = static_cast<std::uint64_t>(value)}};
  return {AMQP_FIELD_KIND_I64, {.i64 = value}};
}

bool StreamPosition::is_contradicted_by(std::int64_t offset, const drivers::amqp::Message& message) const {
  return kind == Kind::after && (offset < value || (offset == value && checksum != checksum_of(message)));
}

void StreamPosition::advance(std::int64_t offset, const drivers::amqp::Message& message) {
  kind = Kind::after;
  value = offset;
  checksum = checksum_of(message);
}

}  // namespace flexi::connectors::amqp
