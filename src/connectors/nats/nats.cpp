// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/nats.hpp"

#include <algorithm>

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::nats {

namespace {

std::string warning(const drivers::Endpoint& endpoint) {
  const auto stream = std::find_if(endpoint.options.begin(), endpoint.options.end(), [](auto& option) { return option.first == "stream"; });
  if (stream == endpoint.options.end()) return "loses messages if no JetStream stream has the subject: to require one, add ?stream=NAME";
  return stream->second == "none" ? "is core NATS: disconnected subscribers miss messages" : "";
}

std::string describe_sequence(const std::string& checkpoint) {
  return checkpoint.empty() ? "" : "after stream sequence " + checkpoint.substr(checkpoint.rfind(':') + 1);
}

bool subscribes_to(const drivers::Endpoint& from, const drivers::TargetPattern& pattern) {
  return pattern.overlaps(from.path.ends_with('>') ? from.path.substr(0, from.path.size() - 1) + "**" : from.path, '.');
}

constexpr drivers::TemplateSupport kTemplates{
    .part = "subject", .forbidden = ". *>", .forbidden_first = "$", .destination = make_templated_destination, .is_read_by = subscribes_to};

}  // namespace

const Connector kConnector{
    .schemes = {"nats", "natss"},
    .source = make_source,
    .destination = make_destination,
    .warning = warning,
    .position = Connector::Position::reader_group,
    .describe_checkpoint = describe_sequence,
    .placement = Connector::Placement::group,
    .can_peek = true,
    .templates = &kTemplates,
    .summary = "Messages of a NATS subject, with or without JetStream",
    .example = "nats://host:4222/subject",
    .guarantees = "Order is kept. With JetStream, each message is stored once; with core NATS, messages may be missed or repeated."};

}  // namespace flexi::connectors::nats
