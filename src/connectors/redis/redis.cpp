// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/redis.hpp"

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::redis {

namespace {

std::string stream_problem(std::string_view stream) { return stream.starts_with("flexiconnect:") ? "is reserved for the keys that prevent duplicates" : ""; }

constexpr drivers::TemplateSupport kTemplates{
    .part = "stream",
    .forbidden = "{}",
    .target_problem = stream_problem,
    .destination = make_templated_destination,
    .is_read_by = [](const drivers::Endpoint& from, const drivers::TargetPattern& pattern) { return pattern.overlaps(from.path); }};

}  // namespace

const Connector kConnector{
    .schemes = {"redis", "rediss"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::reader_group,
    .placement = Connector::Placement::group,
    .can_peek = true,
    .templates = &kTemplates,
    .summary = "Entries of a Redis or Valkey stream",
    .example = "redis://host:6379/stream",
    .guarantees = "Order is kept. Each message is stored once."};

}  // namespace flexi::connectors::redis
