// SPDX-License-Identifier: Apache-2.0
#include "apps/server/endpoints.hpp"

#include <algorithm>
#include <set>

#include "apps/server/events_source.hpp"
#include "connectors/amqp/foreign.hpp"
#include "connectors/cron/cron.hpp"
#include "connectors/file/file.hpp"
#include "connectors/kafka/kafka.hpp"
#include "connectors/mqtt/mqtt.hpp"
#include "connectors/nats/nats.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/redis/redis.hpp"
#include "pipeline/shape.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;
using connectors::EndpointKind;

namespace {

/// What this system itself has to tell.
const EndpointKind kEvents{.schemes = {"events"}, .source = make_events_source};

/// The only list: a kind that is not here does not exist.
const EndpointKind* const kKinds[] = {
    &kEvents,
    &connectors::amqp::kKind,
    &connectors::cron::kKind,
    &connectors::file::kKind,
    &connectors::kafka::kKind,
    &connectors::mqtt::kKind,
    &connectors::nats::kKind,
    &connectors::postgres::kKind,
    &connectors::redis::kKind};

const EndpointKind* kind_of(const Endpoint& endpoint) {
  for (auto* kind : kKinds)
    if (std::find(kind->schemes.begin(), kind->schemes.end(), endpoint.scheme) != kind->schemes.end()) return kind;
  return nullptr;
}

/// "file:, nats:": those that can be one.
std::string schemes_with(auto EndpointKind::*end) {
  std::string names;
  for (auto* kind : kKinds)
    if (kind->*end)
      for (auto scheme : kind->schemes) names.append(names.empty() ? "" : ", ").append(scheme).append(":");
  return names;
}

/// An option that is every source's; removed, for a kind knows its own alone.
std::string take_option(Endpoint& endpoint, std::string_view name) {
  const auto option = std::find_if(endpoint.options.begin(), endpoint.options.end(), [name](auto& one) { return one.first == name; });
  if (option == endpoint.options.end()) return {};
  auto value = std::move(option->second);
  endpoint.options.erase(option);
  return value;
}

/// As RabbitMQ binds it: a word that is '*' or '#' would match others' messages, and a name has room for 200 bytes of this.
std::string queue_name(std::string text) {
  constexpr std::size_t kMostBytes = 180;
  std::string name;
  for (char c : text) {
    if (c == '*') name += "%2A";
    else if (c == '#') name += "%23";
    else name += c;
  }
  if (name.size() <= kMostBytes) return name;
  const auto rest = std::hash<std::string>()(name);
  name.resize(kMostBytes - 20);
  return name + "~" + std::to_string(rest % 1'000'000'000);
}

}  // namespace

bool is_foreign(const Endpoint& destination) {
  auto* kind = kind_of(destination);
  return kind && kind->destination;
}

Result<std::unique_ptr<connectors::Destination>> check_destination(const std::string& url) {
  FLEXI_TRY(auto endpoint, Endpoint::parse(url));
  if (is_foreign(endpoint)) return kind_of(endpoint)->destination(endpoint);
  if (core::scheme_of(endpoint.scheme + "://")) {
    FLEXI_TRY(services::broker::parse_action_target(url));
    return nullptr;
  }
  return endpoint.wrong("messages can't go there: a destination begins with " + schemes_with(&EndpointKind::destination) + ", " + core::list_schemes());
}

Result<OpenedSource> open_source(std::string_view url, std::string reader) {
  FLEXI_TRY(auto endpoint, Endpoint::parse(url));
  endpoint.reader = std::move(reader);
  auto id_field = take_option(endpoint, "id");
  auto* kind = kind_of(endpoint);
  if (!kind || !kind->source) return endpoint.wrong("no messages come from there: a source begins with " + schemes_with(&EndpointKind::source));
  FLEXI_TRY(auto source, kind->source(endpoint));
  return OpenedSource{endpoint.name, std::move(id_field), std::move(source)};
}

Result<std::unique_ptr<core::Client>> open_destination(const std::string& url, const ConnectForeign& connect, const drivers::wire::Process& process) {
  FLEXI_TRY(auto destination, check_destination(url));
  if (!destination) return connect(url);
  return connectors::connect(std::move(destination), Endpoint::parse(url).value().name, process);
}

Result<std::unique_ptr<core::Client>> shaped(std::unique_ptr<core::Client> client, const std::string& action,
                                             const services::broker::CustomActionOptions& options, runtime::Metrics& metrics) {
  if (options.when.empty() && options.shape.empty()) return client;
  FLEXI_TRY(auto shape, pipeline::Shape::make(options.when, options.shape));
  return pipeline::shaped(std::move(shape), std::move(client), metrics, action);
}

std::string delivery_name(std::string_view action, const std::string& url) {
  auto endpoint = Endpoint::parse(url);
  return queue_name(std::string(action) + "@" + (endpoint ? endpoint.value().name : url));
}

void join_hosts(std::vector<std::string>& urls) {
  std::vector<std::string> joined;
  for (auto& url : urls) {
    // "two:9092/orders" begins like an address, and with none of our schemes.
    const auto endpoint = Endpoint::parse(url);
    const bool whole = url.find("://") != url.npos || url.starts_with("mailto:") || (endpoint && kind_of(endpoint.value()));
    if (whole || joined.empty()) joined.push_back(std::move(url));
    else joined.back().append(",").append(url);
  }
  urls = std::move(joined);
}

runtime::Problems check_endpoints(const services::broker::CustomActions& actions) {
  runtime::Problems problems;
  for (auto& [name, action] : actions) {
    if (auto shape = pipeline::Shape::make(action.when, action.shape); !shape) problems.push_back({name, shape.error().message});
    else if (action.has_own_consumer() && !(action.when + action.shape).empty())
      problems.push_back({name, "when and shape have no say where a consumer of your own reads the queue"});
    std::set<std::string> seen;
    for (auto& url : action.from)
      if (auto source = open_source(url); !source) problems.push_back({name + ".from", source.error().message});
      else seen.insert(source.value().name);
    for (auto& url : action.to) {
      if (auto checked = check_destination(url); !checked) {
        problems.push_back({name + ".to", checked.error().message});
        continue;
      }
      const auto there = Endpoint::parse(url).value().name;
      if (there != "-" && seen.contains(there))
        problems.push_back({name + ".to", there + " stands there twice, or is a source of the same action: its messages would go round and round"});
      seen.insert(there);
    }
  }
  return problems;
}

runtime::Problems doubt_endpoints(const services::broker::CustomActions& actions) {
  runtime::Problems doubts;
  const auto look = [&doubts](const std::string& path, const std::vector<std::string>& urls) {
    for (auto& url : urls) {
      const auto endpoint = Endpoint::parse(url);
      const auto* kind = endpoint ? kind_of(endpoint.value()) : nullptr;
      if (auto doubt = kind && kind->doubt ? kind->doubt(endpoint.value()) : ""; !doubt.empty())
        doubts.push_back({path, "has " + endpoint.value().name + ", which " + doubt});
    }
  };
  for (auto& [name, action] : actions) look("actions." + name + ".from", action.from), look("actions." + name + ".to", action.to);
  return doubts;
}

}  // namespace flexi::apps
