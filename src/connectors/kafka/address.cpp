// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/address.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "connectors/kafka/kafka.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

constexpr std::string_view kPassThrough = "rdkafka.";

/// Properties that cannot be passed through, with their aliases, and the reason.
constexpr std::pair<std::string_view, std::string_view> kReserved[] = {
    {" acks request.required.acks enable.idempotence enable.gapless.guarantee retries message.send.max.retries "
     "message.timeout.ms delivery.timeout.ms"
     " transactional.id delivery.report.only.error queuing.strategy partitioner queue.buffering.max.messages "
     "queue.buffering.max.kbytes"
     " enable.auto.commit auto.commit.enable enable.auto.offset.store auto.offset.reset offset.store.method "
     "enable.partition.eof enabled_events"
     " group.protocol ",
     "the delivery guarantees depend on it"},
    {" bootstrap.servers metadata.broker.list security.protocol sasl.username sasl.password ",
     "it is taken from the address"},
    {" group.id ", "use the option `group`"},
    {" sasl.mechanism sasl.mechanisms ", "use the option `sasl`"},
    {" compression.codec compression.type ", "use the option `compression`"},
    {" plugin.library.paths sasl.kerberos.kinit.cmd ssl.engine.location ssl.providers ",
     "an address must not load or run code"}};

/// Removes the pass-through options from the endpoint.
Result<Address::Properties> extract_properties(drivers::Endpoint& endpoint) {
  Address::Properties properties;
  for (const auto& [option, value] : endpoint.options) {
    if (!option.starts_with(kPassThrough)) continue;
    auto name = option.substr(kPassThrough.size());
    // librdkafka also accepts topic properties with this prefix.
    const auto word = " " + name.substr(name.starts_with("topic.") ? 6 : 0) + " ";
    for (const auto& [names, reason] : kReserved)
      if (names.contains(word)) return endpoint.wrong("option " + option + " cannot be set: " + std::string(reason));
    if (name == "partition.assignment.strategy" && value.contains("cooperative"))
      return endpoint.wrong("option " + option + " must be range or roundrobin");
    if (name == "linger.ms") name = "queue.buffering.max.ms";  // the alias under which the producer sets its default
    properties[name] = value;
  }
  std::erase_if(endpoint.options, [](const auto& option) { return option.first.starts_with(kPassThrough); });
  return properties;
}

Address::Properties connection_properties(const drivers::Endpoint& endpoint, std::string mechanism,
                                          const drivers::EndpointTls& tls) {
  Address::Properties properties{{"client.id", "flexiconnect"},
                                 {"socket.nagle.disable", "true"},
                                 {"reconnect.backoff.max.ms", "1000"}};
  auto& servers = properties["bootstrap.servers"];
  for (const auto& host : endpoint.hosts_or("localhost", kConnector.default_port(endpoint)))
    servers.append(servers.empty() ? "" : ",").append(host);

  std::transform(mechanism.begin(), mechanism.end(), mechanism.begin(),
                 [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  const bool secure = endpoint.scheme == "kafkas", sasl = !endpoint.user.empty() || mechanism == "OAUTHBEARER";
  properties["security.protocol"] = std::string(sasl ? "sasl_" : "") + (secure ? "ssl" : "plaintext");
  if (sasl) properties["sasl.mechanism"] = mechanism;
  if (!endpoint.user.empty())
    properties.insert({{"sasl.username", endpoint.user}, {"sasl.password", endpoint.password}});
  if (!secure) return properties;

  const auto& files = tls.files;
  if (!files.ca_file.empty()) properties["ssl.ca.location"] = files.ca_file;
  if (!files.certificate_file.empty())
    properties.insert({{"ssl.certificate.location", files.certificate_file}, {"ssl.key.location", files.key_file}});
  properties["enable.ssl.certificate.verification"] = files.verify ? "true" : "false";
  return properties;
}

}  // namespace

Result<Address> Address::parse(drivers::Endpoint endpoint, const runtime::Describe& describe) {
  FLEXI_TRY(auto properties, extract_properties(endpoint));
  std::string mechanism = "plain";
  drivers::EndpointTls tls;
  BearerOptions oauth;
  FLEXI_TRY(endpoint.read_options([&](runtime::OptionVisitor& v) {
    v.field("sasl", mechanism, "The SASL mechanism", {.one_of = "oauthbearer, plain, scram-sha-256, scram-sha-512"});
    v.group("oauth", "OAuth 2 client credentials", oauth);
    tls.describe(v);
    describe(v);
  }));
  auto topic = endpoint.path.substr(endpoint.path.starts_with('/') ? 1 : 0);  // "kafka:///orders" means localhost
  if (topic.empty() || topic.contains('/'))
    return endpoint.wrong("names no topic: write " + endpoint.scheme + "://localhost:9092/orders");
  if (auto problem = tls.problem(endpoint.scheme == "kafkas"); !problem.empty()) return endpoint.wrong(problem);
  if (!librdkafka.is_there())
    return core::unimplemented(endpoint.name +
                               ": Kafka requires librdkafka, which is not installed: apt install librdkafka1");

  properties.merge(connection_properties(endpoint, mechanism, tls));
  Address address{.name = endpoint.name, .topic = std::move(topic), .properties = std::move(properties)};
  const bool has_own_tokens = address.properties.contains("enable.sasl.oauthbearer.unsecure.jwt") ||
                              address.properties.contains("sasl.oauthbearer.method");
  if (!has_own_tokens || !oauth.client.token_url.empty()) {
    FLEXI_TRY(address.token, BearerToken::of(endpoint, mechanism, std::move(oauth)));
  }
  FLEXI_TRY(address.configuration());
  return address;
}

Address Address::with_defaults(const Properties& defaults) const {
  auto copy = *this;
  copy.properties.insert(defaults.begin(), defaults.end());
  return copy;
}

Result<Owned<rd_kafka_conf_t>> Address::configuration() const {
  Owned<rd_kafka_conf_t> conf(rd_kafka_conf_new());
  char reason[512] = {};
  for (const auto& [property, value] : properties)
    if (rd_kafka_conf_set(conf.get(), property.c_str(), value.c_str(), reason, sizeof reason) != RD_KAFKA_CONF_OK)
      return core::invalid_argument(name + ": " + reason);
  return conf;
}

}  // namespace flexi::connectors::kafka
