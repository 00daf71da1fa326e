// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/redis.hpp"

#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::redis {

namespace {

std::string stream_problem(std::string_view stream) {
  return stream.starts_with("flexiconnect:") ? "is reserved for the keys that prevent duplicates" : "";
}

constexpr drivers::TemplateSupport kTemplates{
    .part = "stream",
    .forbidden = "{}",
    .target_problem = stream_problem,
    .destination = make_templated_destination,
    .is_read_by = [](const drivers::Endpoint& from, const drivers::TargetPattern& pattern) {
      return pattern.overlaps(from.path);
    }};

const Guarantee kSourceGuarantee{
    .delivery = "once",
    .conditions = {
        "Entries claimed from another consumer arrive late. With Redis 7 or later, "
        "entries trimmed before they were read are reported.",
        "A stream that is deleted and created again is read from its start. So is one "
        "that has lost the consumer group, with a warning.",
    }};

const Guarantee kDestinationGuarantee{
    .delivery = "once",
    .conditions = {
        "One script adds the entries and records their ids, in keys that begin with `flexiconnect:{stream}:`.",
        "Ids are kept for `remember`, which covers `restore` and a new data folder. Those of the last batch are kept "
        "for at least 30 days.",
        "Messages wait while the server refuses the login or a command, is out of memory, or is migrating the stream's "
        "slot.",
        "The server needs `maxmemory-policy noeviction`, `appendonly yes` and `appendfsync always`. With `everysec`, a "
        "power failure can lose the last second. A failover loses what the replica had not yet copied.",
    }};

}  // namespace

const Connector kConnector{
    .schemes = {"redis", "rediss"},
    .addressing = {.default_ports = {6379, 6379}, .selectors = {{.option = "database", .default_value = "0"}}},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::reader_group,
    .placement = Connector::Placement::group,
    .can_peek = true,
    .templates = &kTemplates,
    .summary = "Entries of a Redis or Valkey stream",
    .example = "redis://host:6379/stream",
    .order = "kept",
    .as_source = kSourceGuarantee,
    .as_destination = kDestinationGuarantee};

}  // namespace flexi::connectors::redis
