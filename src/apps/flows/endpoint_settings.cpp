// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/endpoint_settings.hpp"

#include <set>

#include "apps/flows/endpoints.hpp"
#include "connectors/file/file_names.hpp"
#include "pipeline/shape.hpp"

namespace flexi::apps {

using drivers::Endpoint;
using runtime::NamedAddress;

namespace {

/// "two:9092/orders" parses as an address, but has none of our schemes.
bool starts_address(const std::string& text) {
  const auto endpoint = Endpoint::parse(text);
  return text.find("://") != text.npos || text.starts_with("mailto:") || (endpoint && connector_of(endpoint.value()));
}

/// The source that reads the destination's file under another name, or through a folder or pattern.
const NamedAddress* find_file_source(const std::vector<NamedAddress>& sources, const std::string& destination) {
  const auto output = file_path_of(destination);
  for (auto& source : sources)
    if (const auto input = file_path_of(source.url); input && output && connectors::file::would_read(*input, *output)) return &source;
  return nullptr;
}

void check_addresses(runtime::Problems& problems, const std::string& name, const services::broker::CustomActionOptions& action) {
  std::set<std::string> used, unnamed_sources;
  for (auto& entry : action.from) {
    const auto address = canonical_address(entry.url);
    if (auto source = open_source(entry.url); !source) problems.push_back({name + ".from", source.error().message});
    else if (entry.name.empty() && !unnamed_sources.insert(address.starts_with("file:") ? address : entry.url).second)
      problems.push_back({name + ".from", source.value().name + " is listed twice: remove one, or name them with { name = \"…\", url = \"…\" }"});
    else if (address != "file:-") used.insert(address);  // standard input is not standard output
  }
  for (auto& entry : action.to) {
    if (auto checked = check_destination(entry.url); !checked) problems.push_back({name + ".to", checked.error().message});
    else if (!used.insert(canonical_address(entry.url)).second)
      problems.push_back({name + ".to", Endpoint::parse(entry.url).value().name +
                                            " stands there twice, or is a source of the same action: its messages would go round and round"});
    else if (const auto* source = find_file_source(action.from, entry.url))
      problems.push_back({name + ".to", Endpoint::parse(entry.url).value().name + " would be read again by the source " +
                                            Endpoint::parse(source->url).value().name + ": name a file elsewhere"});
  }
}

void add_address_warnings(runtime::Problems& warnings, const std::string& path, const std::vector<NamedAddress>& entries) {
  for (auto& entry : entries) {
    const auto endpoint = Endpoint::parse(entry.url);
    const auto* connector = endpoint ? connector_of(endpoint.value()) : nullptr;
    if (!connector || !connector->warning) continue;
    if (auto warning = connector->warning(endpoint.value()); !warning.empty())
      warnings.push_back({path, "has " + endpoint.value().name + ", which " + warning});
  }
}

}  // namespace

void join_hosts(std::vector<NamedAddress>& entries) {
  std::vector<NamedAddress> joined;
  for (auto& entry : entries) {
    if (joined.empty() || !joined.back().is_plain() || !entry.is_plain() || starts_address(entry.url)) joined.push_back(std::move(entry));
    else joined.back().url.append(",").append(entry.url);
  }
  entries = std::move(joined);
}

void join_hosts(std::vector<std::string>& urls) {
  auto entries = runtime::unnamed_addresses(urls);
  join_hosts(entries);
  urls.clear();
  for (auto& entry : entries) urls.push_back(std::move(entry.url));
}

runtime::Problems check_endpoints(const services::broker::CustomActions& actions) {
  runtime::Problems problems;
  for (auto& [name, action] : actions) {
    if (auto shape = pipeline::Shape::make(action.when, action.shape); !shape) problems.push_back({name, shape.error().message});
    else if (action.has_own_consumer() && !(action.when + action.shape).empty())
      problems.push_back({name, "when and shape have no say where a consumer of your own reads the queue"});
    check_addresses(problems, name, action);
  }
  return problems;
}

runtime::Problems endpoint_warnings(const services::broker::CustomActions& actions) {
  runtime::Problems warnings;
  for (auto& [name, action] : actions) {
    add_address_warnings(warnings, "actions." + name + ".from", action.from);
    add_address_warnings(warnings, "actions." + name + ".to", action.to);
  }
  return warnings;
}

}  // namespace flexi::apps
