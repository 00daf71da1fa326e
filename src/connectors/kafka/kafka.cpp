// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/kafka.hpp"

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::kafka {

namespace {

std::string topic_problem(std::string_view topic) {
  if (topic.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") != topic.npos)
    return "may have only ASCII letters, digits, '.', '_' and '-'";
  return topic == "." || topic == ".." || topic.starts_with("__") ? "is reserved by Kafka" : "";
}

constexpr drivers::TemplateSupport kTemplates{
    .part = "topic",
    .max_target_bytes = 249,
    .drops_leading_slash = true,
    .target_problem = topic_problem,
    .destination = make_templated_destination,
    .is_read_by = [](const drivers::Endpoint& from, const drivers::TargetPattern& pattern) {
      return pattern.overlaps(from.path.substr(from.path.starts_with('/') ? 1 : 0));
    }};

}  // namespace

const Connector kConnector{
    .schemes = {"kafka", "kafkas"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::reader_group,
    .placement = Connector::Placement::group,
    .can_peek = true,
    .templates = &kTemplates,
    .summary = "Records of a Kafka topic",
    .example = "kafka://host:9092/topic",
    .guarantees = "Order is kept per key. Each message is stored once."};

}  // namespace flexi::connectors::kafka
