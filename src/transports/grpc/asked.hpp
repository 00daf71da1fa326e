// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "drivers/wire/admission.hpp"
#include "transports/driver_names.hpp"
#include "transports/grpc/method.hpp"

namespace flexi::transports::grpc {

// Keys of what a request carries beside its message; values are the same as those of HTTP's headers.
namespace keys {
inline constexpr std::string_view kIdempotencyKey = "idempotency-key", kId = "x-flexi-id", kVia = "x-flexi-via", kAck = "x-flexi-ack",
                                  kAcceptedAt = "x-flexi-accepted-at", kHops = "x-flexi-hops", kAuthorization = "authorization",
                                  kWay = "x-flexi-way", kDuplicate = "x-flexi-duplicate", kProcessKey = "x-flexi-process-key",
                                  kClient = "x-flexi-client", kIgnored = "x-flexi-ignored";
}

/// What a call's metadata say of its message.
/// Lifetime: views of the call
Claims claims_of(const ServerCall& call);

/// What our clients send of a request to a service.
/// @param token sent with what an administrator asks
/// @param process_key of a client of its own process; empty: of another
Metadata write_metadata(const core::Request& request, const core::CallContext& context, const std::string& token, const std::string& process_key = {});

}  // namespace flexi::transports::grpc
