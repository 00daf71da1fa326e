// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/amqp.hpp"

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::amqp {

namespace {

constexpr drivers::TemplateSupport kTemplates{.part = "routing key", .option = "key", .forbidden = "*#", .max_target_bytes = 255};

}  // namespace

const Connector kConnector{
    .schemes = {"amqp", "amqps"},
    .source = make_source,
    .destination = make_destination,
    .placement = Connector::Placement::group,
    .templates = &kTemplates,
    .summary = "Messages of a RabbitMQ queue, stream or exchange",
    .example = "amqp://user:password@host/vhost?queue=orders",
    .guarantees = "Order is kept. Each message is delivered at least once, under one message_id."};

}  // namespace flexi::connectors::amqp
