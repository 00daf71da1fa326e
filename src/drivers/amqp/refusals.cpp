// SPDX-License-Identifier: Apache-2.0
#include "drivers/amqp/refusals.hpp"

#include <charconv>

namespace flexi::drivers::amqp {

std::optional<std::size_t> max_message_size_of(const MethodReply& refusal) {
  // "PRECONDITION_FAILED - message size 2097152 is larger than configured max size 1048576"
  constexpr std::string_view kWhat = "message size ", kMost = "max size ";
  const std::string_view text = refusal.text;
  const auto at = text.rfind(kMost);
  if (refusal.code != 406 || !text.contains(kWhat) || at == text.npos) return std::nullopt;
  std::size_t most = 0;
  const auto [end, ec] = std::from_chars(text.data() + at + kMost.size(), text.data() + text.size(), most);
  if (ec != std::errc() || most == 0) return std::nullopt;
  return most;
}

core::Error larger_than(std::size_t max_message_size) {
  return core::invalid_argument("RabbitMQ accepts messages of at most " + std::to_string(max_message_size) +
                                " bytes here: send less, or raise its max_message_size");
}

core::Error refusal_of(const MethodReply& refusal) {
  if (const auto most = max_message_size_of(refusal)) return larger_than(*most);
  return core::unavailable("RabbitMQ closed the channel", refusal.text);
}

}  // namespace flexi::drivers::amqp
