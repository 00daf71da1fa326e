// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/endpoints.hpp"

#include <algorithm>
#include <set>

#include "apps/flows/adapters/chained_actions.hpp"
#include "apps/flows/adapters/events_source.hpp"
#include "apps/flows/adapters/http_source.hpp"
#include "apps/flows/adapters/log_destination.hpp"
#include "apps/flows/adapters/mail_client.hpp"
#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/service_address.hpp"
#include "connectors/adbc/adbc.hpp"
#include "connectors/amqp/amqp.hpp"
#include "connectors/cron/cron.hpp"
#include "connectors/duckdb/duckdb.hpp"
#include "connectors/file/file.hpp"
#include "connectors/file/file_names.hpp"
#include "connectors/journald/journald.hpp"
#include "connectors/kafka/kafka.hpp"
#include "connectors/mongodb/mongodb.hpp"
#include "connectors/mqtt/mqtt.hpp"
#include "connectors/mysql/mysql.hpp"
#include "connectors/nats/nats.hpp"
#include "connectors/opensearch/opensearch.hpp"
#include "connectors/otlp/otlp.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/redis/redis.hpp"
#include "connectors/s3/s3.hpp"
#include "connectors/sqlite/sqlite.hpp"
#include "connectors/syslog/syslog.hpp"
#include "connectors/tcp/tcp.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "pipeline/steps/shape.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps {

using connectors::Connector;
using core::Result;
using drivers::Endpoint;

namespace {

const Connector kEvents{.schemes = {"events"},
                        .source = make_events_source,
                        .can_peek = true,
                        .after_restore = [](const drivers::Endpoint&) { return connectors::kResumesAtBackup; },
                        .summary = "The alerts of a FlexiConnect server",
                        .example = "events://host:8080",
                        .order = "kept",
                        .as_source = {.delivery = "once, from its first start on"}};

const Connector* const kConnectors[] = {
    &kEvents,
    &kActionConnector,
    &connectors::adbc::kConnector,
    &connectors::amqp::kConnector,
    &connectors::cron::kConnector,
    &connectors::file::kConnector,
    &kHttpConnector,
    &connectors::journald::kConnector,
    &connectors::kafka::kConnector,
    &kLogConnector,
    &kMailConnector,
    &connectors::mongodb::kConnector,
    &connectors::mqtt::kConnector,
    &connectors::mysql::kConnector,
    &connectors::nats::kConnector,
    &connectors::opensearch::kConnector,
    &connectors::otlp::kConnector,
    &connectors::postgres::kConnector,
    &connectors::redis::kConnector,
    &connectors::s3::kConnector,
    &connectors::duckdb::kConnector,  // before SQLite, which opens a path to claim it, and so releases its locks
    &connectors::sqlite::kConnector,
    &connectors::syslog::kConnector,
    &connectors::tcp::kConnector,
    &connectors::tcp::kUdpConnector,
};

/// "file:, nats:": the schemes of the connectors that have this factory.
std::string schemes_with(auto Connector::* factory) {
  std::string names;
  for (auto* connector : kConnectors)
    if (connector->*factory)
      for (auto scheme : connector->schemes) names.append(names.empty() ? "" : ", ").append(scheme).append(":");
  return names;
}

std::string suggest_scheme(const Endpoint& endpoint) {
  std::set<std::string> schemes;
  for (const auto* connector : kConnectors)
    for (const auto scheme : connector->schemes) schemes.emplace(scheme);
  return schemes.contains(endpoint.scheme) ? "" : drivers::suggestion(endpoint.scheme, std::move(schemes));
}

/// Removes an option that all sources have, because a connector refuses options that it does not know.
std::string extract_option(Endpoint& endpoint, std::string_view name) {
  const auto option =
      std::find_if(endpoint.options.begin(), endpoint.options.end(), [name](auto& one) { return one.first == name; });
  if (option == endpoint.options.end()) return {};
  auto value = std::move(option->second);
  endpoint.options.erase(option);
  return value;
}

/// Removes the option that changes it.
Result<Connector::Placement> extract_placement(Endpoint& endpoint) {
  using Placement = Connector::Placement;
  const auto* connector = connector_of(endpoint);
  if (!connector || connector->placement == Placement::any) return Placement::any;
  if (connector->placement == Placement::host) {
    const auto text = extract_option(endpoint, "shared");
    const auto shared = text.empty() ? false : runtime::parse_switch(text);
    if (!shared) return endpoint.wrong("option shared must be yes or no");
    return *shared ? Placement::any : Placement::host;
  }
  const auto readers = extract_option(endpoint, "readers");
  if (!readers.empty() && readers != "one" && readers != "all")
    return endpoint.wrong("option readers must be one or all");
  return readers == "one" ? Placement::any : Placement::group;
}

}  // namespace

Result<Connector::Placement> placement_of(Endpoint endpoint) { return extract_placement(endpoint); }

std::span<const Connector* const> all_connectors() { return kConnectors; }

const Connector* connector_of(const Endpoint& endpoint) {
  for (auto* connector : kConnectors)
    if (std::find(connector->schemes.begin(), connector->schemes.end(), endpoint.scheme) != connector->schemes.end())
      return connector;
  return nullptr;
}

std::optional<std::string> file_path_of(const std::string& url) {
  const auto endpoint = Endpoint::parse(url);
  if (!endpoint || endpoint.value().scheme != "file" || runtime::has_template(url)) return std::nullopt;
  auto path = runtime::expand_home(endpoint.value().path);
  return connectors::file::is_stream(path) ? std::nullopt : std::optional(std::move(path));
}

Result<std::unique_ptr<core::Destination>> check_destination(const std::string& url, OwnServices* services) {
  FLEXI_TRY(auto endpoint, Endpoint::parse(url));
  FLEXI_TRY(const auto templated, AddressTemplate::of(url));
  if (templated) endpoint = templated->sample;
  if (connector_of(endpoint) == &kLogConnector) return make_log_destination(endpoint, services);
  if (auto* connector = connector_of(endpoint); connector && connector->destination) {
    if (connector->placement == Connector::Placement::host) {
      FLEXI_TRY(extract_placement(endpoint));
    }
    if (templated && templated->support->destination)
      return templated->support->destination(endpoint, templated->pattern);
    return connector->destination(endpoint);
  }
  if (core::scheme_of(endpoint.scheme + "://")) {
    FLEXI_TRY(const auto address, ServiceAddress::of(url));
    const auto parsed = services::broker::parse_action_target(address.url);
    if (!parsed) return core::invalid_argument(address.secrets.hide(parsed.error().message));
    return nullptr;
  }
  return endpoint.wrong("cannot be a destination" + suggest_scheme(endpoint) + ": a destination begins with " +
                        schemes_with(&Connector::destination) + ", " + core::list_schemes());
}

bool is_own_service(const std::string& url) {
  const auto endpoint = Endpoint::parse(url);
  return endpoint && (connector_of(endpoint.value()) == &kLogConnector ||
                      connector_of(endpoint.value()) == &kMailConnector || !chained_action(url).empty());
}

Result<OpenedSource> open_source(std::string_view url, std::string reader, bool peek) {
  return open_source({.url = std::string(url)}, false, std::move(reader), peek);
}

Result<OpenedSource> open_source(const runtime::NamedAddress& entry, bool public_only, std::string reader, bool peek) {
  const auto& url = entry.url;
  FLEXI_TRY(auto endpoint, Endpoint::parse(url));
  FLEXI_TRY(refuse_template(url));
  endpoint.reader = std::move(reader);
  endpoint.peek = peek;
  auto id_field = extract_option(endpoint, "id");
  FLEXI_TRY(extract_placement(endpoint));
  auto* connector = connector_of(endpoint);
  if (!connector || !connector->source)
    return endpoint.wrong("cannot be a source" + suggest_scheme(endpoint) + ": a source begins with " +
                          schemes_with(&Connector::source));
  if (connector != &kHttpConnector && !(entry.headers.empty() && entry.settings.empty()))
    return core::invalid_argument("has an entry with an unknown key: the keys are name, url and renamed_from");
  FLEXI_TRY(auto source, connector == &kHttpConnector ? make_http_source(entry, endpoint, public_only)
                                                      : connector->source(endpoint));
  return OpenedSource{endpoint.name, std::move(id_field), std::move(source)};
}

Result<std::unique_ptr<core::Client>> open_destination(const std::string& url, const std::string& action,
                                                       const ConnectForeign& connect, runtime::LogSink& log,
                                                       const core::Diagnostics& diagnostics, OwnServices* services,
                                                       pipeline::DestinationClientOptions options) {
  FLEXI_TRY(auto destination, check_destination(url, services));
  if (!destination) return connect(url);
  const auto name = Endpoint::parse(url).value().name;
  destination->report_to(diagnostics.for_action(action).about(name));
  return pipeline::make_destination_client(std::move(destination), action, name, log, options);
}

Result<std::unique_ptr<core::Client>> shaped(std::unique_ptr<core::Client> client, const std::string& action,
                                             const std::string& when, const std::string& expression,
                                             runtime::Metrics& metrics, const core::Diagnostics& diagnostics,
                                             const expressions::MirrorPolicy* mirror) {
  if (when.empty() && expression.empty()) return client;
  FLEXI_TRY(auto shape, pipeline::Shape::make(when, expression, diagnostics.for_action(action), mirror));
  return pipeline::shaped(std::move(shape), std::move(client), metrics, action);
}

}  // namespace flexi::apps
