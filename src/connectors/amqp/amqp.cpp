// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/amqp.hpp"

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::amqp {

namespace {

constexpr drivers::TemplateSupport kTemplates{
    .part = "routing key", .option = "key", .forbidden = "*#", .max_target_bytes = 255};

std::string_view after_restore(const drivers::Endpoint&) {
  return "a queue does not repeat the messages acknowledged since the backup; a stream resumes at the position in the "
         "backup";
}

const Guarantee kSourceGuarantee{
    .delivery = "once with a `message_id`, `id=` or a stream; otherwise at least once",
    .conditions = {
        "Without an id, a crash or a lost connection repeats up to `prefetch` messages of a queue.",
        "A second publication with the same `message_id`, headers and body counts as a redelivery.",
        "Messages that a stream's retention removed while the source was disconnected cause a warning, and are counted "
        "in `flexi_source_lost_total`.",
        "A recreated stream is read from its beginning once it has reached the saved offset; until then, the source "
        "reports that the offset is missing.",
    }};

const Guarantee kDestinationGuarantee{.delivery = "at least once, under one `message_id`",
                                      .conditions = {
                                          "A crash or a lost connection repeats at most `max_in_flight` messages.",
                                      }};

}  // namespace

const Connector kConnector{
    .schemes = {"amqp", "amqps"},
    .addressing = {.default_ports = {5672, 5671},
                   .default_path = "/",
                   .selectors = {{.option = "exchange"}, {.option = "key"}, {.option = "queue"}}},
    .source = make_source,
    .destination = make_destination,
    .placement = Connector::Placement::group,
    .templates = &kTemplates,
    .after_restore = after_restore,
    .summary = "Messages of a RabbitMQ queue, stream or exchange",
    .example = "amqp://user:password@host/vhost?queue=orders",
    .order = "kept",
    .as_source = kSourceGuarantee,
    .as_destination = kDestinationGuarantee};

}  // namespace flexi::connectors::amqp
