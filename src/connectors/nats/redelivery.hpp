// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the order after a crash. The server would deliver new messages at once, and unacknowledged ones only after the
// consumer's ack_wait.

#include "connectors/nats/jetstream.hpp"
#include "core/source.hpp"

namespace flexi::connectors::nats {

/// `shared`: the consumer is named by `group`, so its unacknowledged messages may belong to another application.
enum class Ownership { own, shared };

/// Returns once the consumer's unacknowledged messages are next in line, or once another member turns out to be active,
/// because several members have no common order. It requests the messages of our own consumer, and waits for those of a
/// shared one to expire. It never changes the consumer's configuration.
core::Result<void> await_redelivery(Client& client, core::Intake& intake, const StreamInfo& stream,
                                    ConsumerInfo consumer, Ownership ownership);

}  // namespace flexi::connectors::nats
