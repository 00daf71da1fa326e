// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include "connectors/destination.hpp"
#include "connectors/driver_names.hpp"
#include "drivers/nats/libnats.hpp"

namespace flexi::connectors::nats {

/// NATS has no place for a key and a type: headers hold them. Those that begin with "Nats-" are the server's.
inline constexpr const char *kKeyHeader = "X-Flexi-Key", *kTypeHeader = "Content-Type";

Content content_of(natsMsg& message);
/// @param reply where the stream's answer goes; empty: nobody answers
/// @param stream the only one that may take it; empty: any
/// @return invalid_argument where a header can't be NATS's
core::Result<Message> message_of(const Outgoing& outgoing, const std::string& subject, const std::string& reply, const std::string& stream);

}  // namespace flexi::connectors::nats
