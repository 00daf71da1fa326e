// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/endpoint_names.hpp"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include "apps/flows/endpoints.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps {

using core::EndpointIdentity;
using drivers::Endpoint;

namespace {

constexpr std::size_t kQueryDigestDigits = 16, kSuffixDigits = 8;

constexpr std::pair<std::string_view, std::uint16_t> kConnectorPorts[] = {
    {"amqp", 5672},     {"amqps", 5671}, {"kafka", 9092},    {"kafkas", 9092},     {"mqtt", 1883},    {"mqtts", 8883},
    {"nats", 4222},     {"natss", 4222}, {"postgres", 5432}, {"postgresql", 5432}, {"redis", 6379},   {"rediss", 6379},
    {"mongodb", 27017}, {"otlp", 4318},  {"otlps", 4318},    {"syslog", 514},      {"syslogs", 6514}, {"mysql", 3306}};
constexpr std::uint16_t kOpenSearchPort = 9200;

/// An option that selects other data, or gives a checkpoint another meaning.
struct Selector {
  std::string_view kind, option, default_value;
};
constexpr Selector kSelectors[] = {
    {"amqp", "exchange", ""},    {"amqp", "key", ""},        {"amqp", "queue", ""},     {"cron", "zone", ""},         {"postgres", "cursor", "id"},
    {"postgres", "changes", ""}, {"redis", "database", "0"}, {"mail", "to", ""},        {"mail", "template", ""},     {"syslog", "protocol", ""},
    {"mongodb", "changes", ""},  {"sqlite", "table", ""},    {"sqlite", "query", ""},   {"sqlite", "cursor", "none"}, {"sqlite", "changes", ""},
    {"postgres", "query", ""},   {"mysql", "query", ""},     {"mysql", "cursor", "id"}, {"mysql", "changes", ""},     {"s3", "endpoint", ""}};

/// Cryptographic, because the text may contain a token.
std::string digest_prefix(std::string_view text, std::size_t digits) {
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return runtime::to_hex(digest).substr(0, digits);
}

std::string endpoint_kind(const Endpoint& endpoint) {
  if (const auto* connector = connector_of(endpoint)) return std::string(connector->schemes.front());
  const auto scheme = core::scheme_of(endpoint.scheme + "://");
  return scheme && scheme->secure ? endpoint.scheme.substr(0, endpoint.scheme.size() - 1) : endpoint.scheme;
}

/// 0: the scheme has no server.
std::uint16_t scheme_port(const Endpoint& endpoint) {
  if (endpoint_kind(endpoint) == "opensearch") return kOpenSearchPort;
  for (auto& [scheme, port] : kConnectorPorts)
    if (scheme == endpoint.scheme) return port;
  const auto scheme = core::scheme_of(endpoint.scheme + "://");
  return scheme ? scheme->port : 0;
}

/// The default port is left out, so that switching to TLS keeps the identity.
std::string canonical_hosts(const Endpoint& endpoint) {
  const auto port = scheme_port(endpoint);
  if (port == 0 && endpoint.hosts.empty()) return {};
  const auto port_suffix = ":" + std::to_string(port);
  std::set<std::string> hosts;
  for (auto& host : endpoint.hosts_or("localhost", port))
    hosts.insert(runtime::in_lower_case(host.ends_with(port_suffix) ? host.substr(0, host.size() - port_suffix.size()) : host));
  std::string text;
  for (auto& host : hosts) text.append(text.empty() ? "//" : ",").append(host);
  return text + "/";
}

/// Symbolic links are not resolved: the identity must not depend on whether the file exists.
std::string canonical_path(const Endpoint& endpoint, std::string_view kind) {
  if (kind == "amqp" && endpoint.path == "/") return {};  // the default virtual host
  if ((kind != "file" && kind != "sqlite") || endpoint.path == "-") return endpoint.path;
  std::error_code failed;
  const runtime::MaskedTemplate masked(endpoint.path);
  const auto path = std::filesystem::absolute(runtime::expand_home(masked.text), failed);
  return failed ? endpoint.path : masked.unmask(path.lexically_normal().string());
}

std::string selecting_options(const Endpoint& endpoint, std::string_view kind) {
  std::string text;
  for (auto& selector : kSelectors) {
    if (selector.kind != kind) continue;
    auto value = selector.default_value;
    for (auto& [option, given] : endpoint.options)
      if (option == selector.option && !given.empty()) value = given;
    if (value != selector.default_value) text.append(text.empty() ? "?" : "&").append(selector.option).append("=").append(value);
  }
  // Of the session settings in libpq's `options`, only this one selects other tables.
  const auto settings = kind == "postgres" ? endpoint.option("options") : "";
  if (const auto at = settings.rfind("search_path="); at != settings.npos)
    text.append(text.empty() ? "?" : "&").append(settings, at, settings.find(" -", at) - at);
  return text;
}

/// Empty if the address has no query besides our options.
std::string query_digest(const Endpoint& endpoint) {
  std::multimap<std::string, std::string> sorted;
  for (const auto& [name, value] : endpoint.options)
    if (!connector_of(endpoint)) sorted.emplace(name, value);
    else if (name.starts_with('?')) sorted.emplace(name.substr(1), value);
  if (sorted.empty()) return {};
  std::string text;
  for (auto& [name, value] : sorted) text += std::to_string(name.size()) + ":" + name + std::to_string(value.size()) + ":" + value;
  return digest_prefix(text, kQueryDigestDigits);
}

/// A label is also a RabbitMQ binding key, where '*' and '#' are wildcards, and part of a queue name, whose length is limited.
std::string make_label(std::string_view action, std::string_view display) {
  constexpr std::size_t kMaxBytes = 180;
  auto label = std::string(action) + "@";
  const runtime::MaskedTemplate masked(display);
  for (char c : masked.text) {
    if (c == '*') label += "%2A";
    else if (c == '#') label += "%23";
    else label += c;
  }
  label = masked.unmask(std::move(label));
  if (label.size() <= kMaxBytes) return label;
  return label.substr(0, kMaxBytes - 20) + "~" + std::to_string(runtime::name_hash(label) % 1'000'000'000);
}

/// The fields that depend on the URL alone.
EndpointIdentity identity_of_url(const std::string& url) {
  const auto parsed = Endpoint::parse(url);
  if (!parsed) return {.address = url, .base = url, .display = url, .plain_display = url};
  const auto& endpoint = parsed.value();
  const auto kind = endpoint_kind(endpoint);
  const auto base = kind + ":" + canonical_hosts(endpoint) + canonical_path(endpoint, kind) + selecting_options(endpoint, kind);
  const auto query = query_digest(endpoint);
  return {.kind = kind, .address = query.empty() ? base : base + "?" + query, .base = base, .display = endpoint.name, .plain_display = endpoint.plain_name};
}

}  // namespace

std::vector<EndpointIdentity> identities_of(std::string_view action, const std::vector<runtime::NamedAddress>& entries, Buffer buffer) {
  std::vector<EndpointIdentity> identities;
  std::map<std::string, int> uses, plain_uses, unnamed_at;
  for (auto& entry : entries) {
    auto& identity = identities.emplace_back(identity_of_url(entry.url));
    identity.name = entry.name;
    if (!entry.name.empty()) identity.display = entry.name;
    // Entries that differ only in what an address leaves out, such as the login or the consumer group, are told apart by their order.
    if (const int number = entry.name.empty() ? ++unnamed_at[identity.address] : 1; number > 1) identity.address += "#" + std::to_string(number);
    ++uses[identity.display], ++plain_uses[identity.plain_display];
  }
  for (auto& identity : identities) {
    const auto suffix = "~" + digest_prefix(identity.address, kSuffixDigits);
    const bool keeps_token = buffer == Buffer::rabbitmq && identity.name.empty() && identity.display != identity.plain_display;
    if (uses[identity.display] > 1) identity.display += suffix;
    identity.label = make_label(action, !keeps_token ? identity.display : identity.plain_display + (plain_uses[identity.plain_display] > 1 ? suffix : ""));
    identity.plain_label = make_label(action, identity.plain_display);
  }
  return identities;
}

std::string canonical_address(const std::string& url) { return identity_of_url(url).address; }

bool is_same_server(const Endpoint& one, const Endpoint& other) {
  const auto kind = endpoint_kind(one);
  return kind == endpoint_kind(other) && canonical_hosts(one) == canonical_hosts(other) && selecting_options(one, kind) == selecting_options(other, kind);
}

std::string delivery_name(std::string_view action, const std::string& url) { return make_label(action, identity_of_url(url).plain_display); }

std::vector<std::string> delivery_labels(const services::broker::CustomActions& actions) {
  std::vector<std::string> labels;
  for (auto& [name, action] : actions)
    for (auto& identity : identities_of(name, action.to, Buffer::rabbitmq)) labels.push_back(std::move(identity.label));
  return labels;
}

}  // namespace flexi::apps
