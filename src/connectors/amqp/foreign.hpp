// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::amqp {

/// Any queue or exchange of any RabbitMQ: "amqp://host/vhost?queue=orders", "amqps://host/vhost?exchange=erp&key=orders.new". Our own queues
/// and what is in them are the other half of this folder.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<Destination>> make_destination(const drivers::Endpoint& to);

}  // namespace flexi::connectors::amqp
