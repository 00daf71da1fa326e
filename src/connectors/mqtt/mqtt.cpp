// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/mqtt.hpp"

#include <algorithm>

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::mqtt {

namespace {

bool subscribes_to(const drivers::Endpoint& from, const drivers::TargetPattern& pattern) {
  constexpr std::string_view kShared = "$share/";
  auto filter = from.path.substr(from.path.starts_with(kShared) ? from.path.find('/', kShared.size()) + 1 : 0);
  std::ranges::replace(filter, '+', '*');
  if (!filter.ends_with('#')) return pattern.overlaps(filter, '/');
  filter.pop_back();
  return pattern.overlaps(filter + "**", '/') || pattern.overlaps(filter.substr(0, filter.size() - 1), '/');  // "a/#" includes "a"
}

constexpr drivers::TemplateSupport kTemplates{.part = "topic", .forbidden = "/+#", .forbidden_first = "$", .is_read_by = subscribes_to};

}  // namespace

const Connector kConnector{.schemes = {"mqtt", "mqtts"},
                           .source = make_source,
                           .destination = make_destination,
                           .templates = &kTemplates,
                           .summary = "Messages of an MQTT topic, with QoS 1",
                           .example = "mqtt://host:1883/topic",
                           .guarantees = "Order is kept per topic. Each message is delivered at least once."};

}  // namespace flexi::connectors::mqtt
