// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/connector.hpp"

namespace flexi::connectors::amqp {

/// A queue or exchange of an external RabbitMQ: "amqp://host/vhost?queue=orders",
/// "amqps://host/vhost?exchange=erp&key=orders.new".
extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

}  // namespace flexi::connectors::amqp
