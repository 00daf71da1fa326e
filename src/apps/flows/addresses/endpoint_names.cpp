// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/endpoint_names.hpp"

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
#include "runtime/url/percent_coding.hpp"

namespace flexi::apps {

using core::EndpointIdentity;
using drivers::Endpoint;

namespace {

constexpr std::size_t kQueryDigestDigits = 16, kSuffixDigits = 8;

const connectors::Addressing& addressing_of(const Endpoint& endpoint) {
  static const connectors::Addressing kOfServices;
  const auto* connector = connector_of(endpoint);
  return connector ? connector->addressing : kOfServices;
}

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
  if (const auto* connector = connector_of(endpoint); connector && connector->default_port(endpoint) != 0)
    return connector->default_port(endpoint);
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
    hosts.insert(runtime::in_lower_case(host.ends_with(port_suffix) ? host.substr(0, host.size() - port_suffix.size())
                                                                    : host));
  std::string text;
  for (auto& host : hosts) text.append(text.empty() ? "//" : ",").append(host);
  return text + "/";
}

/// Symbolic links are not resolved: the identity must not depend on whether the file exists.
std::string canonical_path(const Endpoint& endpoint) {
  const auto& addressing = addressing_of(endpoint);
  if (endpoint.path == addressing.default_path && !addressing.path_is_file) return {};
  if (!addressing.path_is_file || endpoint.path == "-") return endpoint.path;
  std::error_code failed;
  const runtime::MaskedTemplate masked(endpoint.path);
  const auto path = std::filesystem::absolute(runtime::expand_home(masked.text), failed);
  return failed ? endpoint.path : masked.unmask(path.lexically_normal().string());
}

std::string selecting_options(const Endpoint& endpoint) {
  const auto& addressing = addressing_of(endpoint);
  std::string text;
  for (auto& selector : addressing.selectors) {
    auto value = selector.default_value;
    for (auto& [option, given] : endpoint.options)
      if (option == selector.option && !given.empty()) value = given;
    if (value != selector.default_value)
      text.append(text.empty() ? "?" : "&").append(selector.option).append("=").append(value);
  }
  const auto nested = addressing.nested_selector ? addressing.nested_selector(endpoint) : "";
  if (!nested.empty()) text.append(text.empty() ? "?" : "&").append(nested);
  return text;
}

/// Empty if the address has no query besides our options.
std::string query_digest(const Endpoint& endpoint) {
  std::multimap<std::string, std::string> sorted;
  for (const auto& [name, value] : endpoint.options)
    if (!connector_of(endpoint)) sorted.emplace(name, value);
    else if (name.starts_with('?')) sorted.emplace(name.substr(1), value);
    else if (name == "body" && endpoint.scheme.starts_with("http")) sorted.emplace("#body", value);
  if (sorted.empty()) return {};
  std::string text;
  for (auto& [name, value] : sorted)
    text += std::to_string(name.size()) + ":" + name + std::to_string(value.size()) + ":" + value;
  return digest_prefix(text, kQueryDigestDigits);
}

/// A label is also a RabbitMQ binding key, where '*' and '#' are wildcards, and part of a queue name, whose length is
/// limited.
std::string make_label(std::string_view action, std::string_view display) {
  constexpr std::size_t kMaxBytes = 180;
  const runtime::MaskedTemplate masked(display);
  auto label = std::string(action) + "@" + masked.unmask(runtime::percent_encode_only(masked.text, "*#"));
  if (label.size() <= kMaxBytes) return label;
  return label.substr(0, kMaxBytes - 20) + "~" + std::to_string(runtime::name_hash(label) % 1'000'000'000);
}

/// The fields that depend on the URL alone.
EndpointIdentity identity_of_url(const std::string& url) {
  const auto parsed = Endpoint::parse(url);
  if (!parsed) return {.address = url, .base = url, .display = url, .plain_display = url};
  const auto& endpoint = parsed.value();
  const auto kind = endpoint_kind(endpoint);
  const auto base = kind + ":" + canonical_hosts(endpoint) + canonical_path(endpoint) + selecting_options(endpoint);
  const auto query = query_digest(endpoint);
  return {.kind = kind,
          .address = query.empty() ? base : base + "?" + query,
          .base = base,
          .display = endpoint.name,
          .plain_display = endpoint.plain_name};
}

}  // namespace

std::vector<EndpointIdentity> identities_of(std::string_view action, const std::vector<runtime::NamedAddress>& entries,
                                            Buffer buffer) {
  std::vector<EndpointIdentity> identities;
  std::map<std::string, int> uses, plain_uses, unnamed_at;
  for (auto& entry : entries) {
    auto& identity = identities.emplace_back(identity_of_url(entry.url));
    identity.name = entry.name;
    if (!entry.name.empty()) identity.display = entry.name;
    // Entries that differ only in what an address leaves out, such as the login or the consumer group, are told apart
    // by their order.
    if (const int number = entry.name.empty() ? ++unnamed_at[identity.address] : 1; number > 1)
      identity.address += "#" + std::to_string(number);
    ++uses[identity.display];
    ++plain_uses[identity.plain_display];
  }
  for (auto& identity : identities) {
    const auto suffix = "~" + digest_prefix(identity.address, kSuffixDigits);
    const bool keeps_token =
        buffer == Buffer::rabbitmq && identity.name.empty() && identity.display != identity.plain_display;
    if (uses[identity.display] > 1) identity.display += suffix;
    identity.label =
        make_label(action, !keeps_token
                               ? identity.display
                               : identity.plain_display + (plain_uses[identity.plain_display] > 1 ? suffix : ""));
    identity.plain_label = make_label(action, identity.plain_display);
  }
  return identities;
}

std::string canonical_address(const std::string& url) { return identity_of_url(url).address; }

bool is_same_server(const Endpoint& one, const Endpoint& other) {
  return endpoint_kind(one) == endpoint_kind(other) && canonical_hosts(one) == canonical_hosts(other) &&
         selecting_options(one) == selecting_options(other);
}

std::string delivery_name(std::string_view action, const std::string& url) {
  return make_label(action, identity_of_url(url).plain_display);
}

std::vector<std::string> delivery_labels(const services::broker::CustomActions& actions) {
  std::vector<std::string> labels;
  for (auto& [name, action] : actions)
    for (auto& identity : identities_of(name, action.to, Buffer::rabbitmq)) labels.push_back(std::move(identity.label));
  return labels;
}

}  // namespace flexi::apps
