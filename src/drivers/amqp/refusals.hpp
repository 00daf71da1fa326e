// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include "drivers/amqp/connection.hpp"

namespace flexi::drivers::amqp {

/// The `max_message_size` of a RabbitMQ that closed a channel because of it; none: that was not the reason.
std::optional<std::size_t> max_message_size_of(const MethodReply& refusal);
/// What its publisher is told of a larger message.
core::Error larger_than(std::size_t max_message_size);
/// What the closing of a channel means to who published over it.
core::Error refusal_of(const MethodReply& refusal);

}  // namespace flexi::drivers::amqp
