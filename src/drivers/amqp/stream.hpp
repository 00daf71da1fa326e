// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/handler.hpp"
#include "drivers/amqp/options.hpp"
#include "runtime/net/stream.hpp"

namespace flexi::drivers::amqp {

/// Connects to the first address of the host that takes the connection; with TLS, shakes hands. Certificates are read each time.
/// @return unavailable with what and why
/// Cancellation: ends it; the result is cancelled
core::awaitable<core::Result<runtime::net::Stream>> connect(Endpoint endpoint, const AmqpOptions& options);

}  // namespace flexi::drivers::amqp
