// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/endpoint_settings.hpp"

#include <algorithm>
#include <set>

#include "apps/flows/adapters/webhook_client.hpp"
#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/placeholders.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/addresses/query_text.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/flows/parallelism.hpp"
#include "connectors/file/file_names.hpp"
#include "connectors/file/folder_store.hpp"
#include "core/object_destination.hpp"
#include "pipeline/steps/shape.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/text/unicode.hpp"
#include "tables/selection.hpp"

namespace flexi::apps {

using drivers::Endpoint;
using runtime::NamedAddress;

namespace {

/// "two:9092/orders" parses as an address, but has none of our schemes.
bool starts_address(const std::string& text) {
  const auto endpoint = Endpoint::parse(text);
  return sample_address(text).find("://") != text.npos || text.starts_with("mailto:") || text.starts_with("${") ||
         (endpoint && connector_of(endpoint.value()));
}

/// Whether its path is a file, so that an option names the table.
bool is_database_file(const Endpoint& endpoint) {
  return connector_of(endpoint) && connector_of(endpoint)->claims_path;
}

bool reads_database_file(const std::string& source, const Endpoint& to) {
  const auto path = runtime::expand_home(to.path);
  if (const auto input = file_path_of(source)) return connectors::file::would_read(*input, path);
  const auto from = Endpoint::parse(source);
  if (!from || !is_database_file(from.value()) ||
      connectors::file::real_path(runtime::expand_home(from.value().path)) != connectors::file::real_path(path))
    return false;
  return !from.value().option("changes").empty() ||
         runtime::in_lower_case(from.value().option("table")) == runtime::in_lower_case(to.option("table"));
}

/// The source that reads the destination's file under another name, or through a folder or pattern.
const NamedAddress* find_file_source(const std::vector<NamedAddress>& sources, const std::string& destination) {
  if (const auto to = Endpoint::parse(destination).value(); is_database_file(to))
    for (auto& source : sources)
      if (reads_database_file(source.url, to)) return &source;
  auto output = file_path_of(destination);
  if (output) *output += connectors::file::part_suffix(Endpoint::parse(destination).value());
  for (auto& source : sources)
    if (const auto input = file_path_of(source.url); input && output && connectors::file::would_read(*input, *output))
      return &source;
  return nullptr;
}

/// A key that would have no effect is refused.
core::Result<void> check_keys(const NamedAddress& entry, const Endpoint& endpoint, Buffer buffer) {
  const bool is_webhook = endpoint.scheme.starts_with("http");
  const auto is_among = [](std::string_view key, std::initializer_list<std::string_view> keys) {
    return std::ranges::count(keys, key.substr(0, key.find('.'))) > 0;
  };
  if (!entry.headers.empty() && !is_webhook) return core::invalid_argument("headers applies only to webhooks");
  for (const auto& [key, value] : entry.settings) {
    const bool paces_requests = is_among(key, {"timeout", "rate", "concurrency", "ordered", "batch"});
    if (is_among(key, {"method", "forward", "secret_file", "oauth", "batch"}) && !is_webhook)
      return core::invalid_argument(key + " applies only to webhooks");
    if (paces_requests && !is_webhook && connector_of(endpoint) && endpoint.scheme != "mail")
      return core::invalid_argument(key + " applies only to webhooks and services");
    if ((paces_requests || is_among(key, {"retry"})) && buffer == Buffer::rabbitmq)
      return core::invalid_argument(key + " applies only to the journal, and amqp.url makes RabbitMQ the buffer");
  }
  return core::ok();
}

core::Result<void> check_template(const std::string& url, const std::vector<NamedAddress>& sources, Buffer buffer) {
  FLEXI_TRY(const auto address, AddressTemplate::of(url));
  if (!address) return core::ok();
  if (buffer == Buffer::rabbitmq)
    return core::invalid_argument(
        "a template requires the journal, but amqp.url makes RabbitMQ the buffer: set journal.url");
  FLEXI_TRY(address->compile());
  for (const auto& source : sources)
    if (address->is_read_by(source.url))
      return core::invalid_argument("its output could be read again by the source " +
                                    Endpoint::parse(source.url).value().name +
                                    ": give the template a folder or prefix that the source does not read");
  return core::ok();
}

core::Result<void> check_objects(const std::string& url, const std::vector<NamedAddress>& sources, Buffer buffer) {
  if (buffer == Buffer::rabbitmq)
    return core::invalid_argument(
        "writing objects requires the journal, but amqp.url makes RabbitMQ the buffer: set journal.url");
  if (file_path_of(url) || sample_address(url) != url) return core::ok();  // these have their own checks
  FLEXI_TRY(const auto to, Endpoint::parse(url));
  const AddressTemplate fixed{.support = connector_of(to)->templates, .sample = to, .pattern = {.literals = {to.path}}};
  for (const auto& source : sources)
    if (fixed.support && fixed.is_read_by(source.url))
      return core::invalid_argument("its output could be read again by the source " +
                                    Endpoint::parse(source.url).value().name + ": name another folder");
  return core::ok();
}

core::Result<void> check_entry(const NamedAddress& entry, const services::broker::CustomActionOptions& action,
                               Buffer buffer) {
  FLEXI_TRY(const auto destination, check_destination(entry.url));
  FLEXI_TRY(const auto endpoint, Endpoint::parse(entry.url));
  const auto checked = [&]() -> core::Result<void> {
    FLEXI_TRY(const auto options, services::broker::DestinationOptions::of(entry, action));
    FLEXI_TRY(check_keys(entry, endpoint, buffer));
    FLEXI_TRY(check_template(entry.url, action.from, buffer));
    FLEXI_TRY(dynamic_cast<core::ObjectDestination*>(destination.get()) ? check_objects(entry.url, action.from, buffer)
                                                                        : core::ok());
    if (buffer == Buffer::rabbitmq && destination && destination->takes_control_events())
      return core::invalid_argument("apply=changes with create=yes requires the journal, but amqp.url makes RabbitMQ "
                                    "the buffer: set journal.url");
    if (options.when != action.when || options.shape != action.shape) {
      FLEXI_TRY(pipeline::Shape::make(options.when, options.shape));
    }
    return endpoint.scheme.starts_with("http") ? check_webhook(entry.url, options) : core::ok();
  }();
  if (!checked)
    return core::invalid_argument((entry.name.empty() ? endpoint.name : entry.name) + ": " + checked.error().message);
  return core::ok();
}

/// An option's value may be quoted, in any case, or given twice.
/// The addresses of the sources for which a predicate of their connector holds.
std::vector<std::string> sources_where(const services::broker::CustomActionOptions& action,
                                       bool (*connectors::Connector::*predicate)(const Endpoint&)) {
  std::vector<std::string> names;
  for (const auto& entry : action.from) {
    const auto from = Endpoint::parse(entry.url);
    const auto* connector = from ? connector_of(from.value()) : nullptr;
    if (connector && connector->*predicate && (connector->*predicate)(from.value())) names.push_back(from.value().name);
  }
  return names;
}

/// Rows of several tables would overwrite each other, and a truncate of one would remove all.
bool mixes_tables(const services::broker::CustomActionOptions& action, const NamedAddress& entry) {
  const auto to = Endpoint::parse(entry.url).value();
  const auto* connector = connector_of(to);
  const bool names_table =
      connector && connector->names_one_table
          ? connector->names_one_table(to)
          : std::min(to.path.find('/'), to.path.size()) + 1 < to.path.size();
  if (!applies_changes(entry) || !names_table || is_table_folders(entry.url) ||
      !services::broker::DestinationOptions::of(entry, action).value().when.empty())
    return false;
  return std::ranges::any_of(action.from, [&](auto& source) {
    const auto from = Endpoint::parse(source.url);
    const tables::Selection selection(from ? from.value().option("changes") : "", "");
    return selection.included().size() > 1 || selection.has_patterns();
  });
}

void check_addresses(runtime::Problems& problems, const std::string& name,
                     const services::broker::CustomActionOptions& action, Buffer buffer) {
  std::set<std::string> used, unnamed_sources;
  for (auto& entry : action.from) {
    const auto address = canonical_address(entry.url);
    if (auto source = open_source(entry, action.public_only); !source)
      problems.push_back({name + ".from", source.error().message});
    else if (entry.name.empty() && !unnamed_sources.insert(address.starts_with("file:") ? address : entry.url).second)
      problems.push_back({name + ".from",
                          source.value().name +
                              " is listed twice: remove one, or name them with { name = \"…\", url = \"…\" }"});
    else if (address != "file:-") used.insert(address);  // standard input is not standard output
  }
  for (auto& entry : action.to) {
    if (auto checked = check_entry(entry, action, buffer); !checked)
      problems.push_back({name + ".to", checked.error().message});
    else if (!used.insert(canonical_address(entry.url)).second)
      problems
          .push_back({name + ".to",
                      Endpoint::parse(entry.url).value().name +
                          " is listed twice, or is also a source of this action, which would make its messages loop"});
    else if (mixes_tables(action, entry))
      problems.push_back({name + ".to",
                          Endpoint::parse(entry.url).value().name +
                              " would receive the changes of several tables: end its address with the database or "
                              "server, so that each goes to its own, or choose one with when"});
    else if (const auto* source = find_file_source(action.from, entry.url))
      problems.push_back({name + ".to",
                          Endpoint::parse(entry.url).value().name + " would be read again by the source " +
                              Endpoint::parse(source->url).value().name + ": name a file elsewhere"});
  }
}

void diagnose_addresses(const std::vector<NamedAddress>& entries, const core::Diagnostics& diagnostics) {
  for (auto& entry : entries) {
    const auto endpoint = Endpoint::parse(entry.url);
    const auto* connector = endpoint ? connector_of(endpoint.value()) : nullptr;
    if (endpoint) diagnose_placeholders(entry, diagnostics.about(endpoint.value().name));
    if (connector && connector->open_database) diagnose_query(entry.url, diagnostics.about(endpoint.value().name));
    if (connector && connector->diagnose)
      connector->diagnose(endpoint.value(), diagnostics.about(endpoint.value().name));
  }
}

/// Not refused, because `when` or a step may end the loop.
void diagnose_loops(const services::broker::CustomActionOptions& action, const core::Diagnostics& diagnostics) {
  for (const auto& entry : action.to) {
    const auto to = Endpoint::parse(entry.url);
    const auto* connector = to ? connector_of(to.value()) : nullptr;
    if (!connector || !connector->templates || file_path_of(entry.url) || runtime::has_template(entry.url)) continue;
    const AddressTemplate fixed{.support = connector->templates,
                                .sample = to.value(),
                                .pattern = {.literals = {to.value().path}}};
    for (const auto& source : action.from)
      if (fixed.is_read_by(source.url) && Endpoint::parse(source.url).value().path != to.value().path)
        diagnostics.about(to.value().name)
            .report("messages-loop"_code, "the source " + Endpoint::parse(source.url).value().name +
                                              " reads it too: unless they are filtered out, its messages loop forever");
  }
}

}  // namespace

void join_hosts(std::vector<NamedAddress>& entries) {
  std::vector<NamedAddress> joined;
  for (auto& entry : entries) {
    const bool may_continue = !joined.empty() && joined.back().is_plain() && entry.is_plain();
    if (may_continue && !starts_address(entry.url) && continues_address(joined.back().url, entry.url))
      joined.back().url.append(",").append(entry.url);
    else joined.push_back(std::move(entry));
  }
  entries = std::move(joined);
}

void join_hosts(std::vector<std::string>& urls) {
  auto entries = runtime::unnamed_addresses(urls);
  join_hosts(entries);
  urls.clear();
  for (auto& entry : entries) urls.push_back(std::move(entry.url));
}

runtime::Problems check_endpoints(const services::broker::CustomActions& actions, Buffer buffer) {
  runtime::Problems problems;
  for (auto& [name, action] : actions) {
    if (auto shape = pipeline::Shape::make(action.when, action.shape); !shape)
      problems.push_back({name, shape.error().message});
    else if (action.has_own_consumer() && !(action.when + action.shape).empty())
      problems.push_back({name, "when and shape do not apply where an external consumer reads the queue"});
    if (action.job.sync) continue;  // resolve_jobs() checks it
    const auto earlier_problems = problems.size();
    const auto complete = with_sample_table(action);
    check_addresses(problems, name, complete, buffer);
    if (problems.size() > earlier_problems) continue;
    if (const auto checked = check_replace(complete); !checked) problems.push_back({name, checked.error().message});
    if (action.parallelism == 0) continue;
    if (auto problem = parallelism_problem(actions, name, buffer); !problem.empty())
      problems.push_back({name + ".parallelism", std::move(problem)});
  }
  return problems;
}

void diagnose_endpoints(const services::broker::CustomActions& actions, const core::Diagnostics& diagnostics) {
  for (auto& [name, action] : actions) {
    const auto own = diagnostics.for_action(name);
    diagnose_addresses(action.from, own);
    diagnose_addresses(action.to, own);
    diagnose_loops(action, own);
  }
}

bool applies_changes(const NamedAddress& entry) {
  const auto to = Endpoint::parse(entry.url);
  const auto says_so = [](const auto& option) {
    return option.first == "apply" && runtime::without_case(option.second).find("changes") != std::string::npos;
  };
  return to && std::ranges::any_of(to.value().options, says_so);
}

bool carries_changes(const services::broker::CustomActionOptions& action) {
  return !sources_where(action, &connectors::Connector::reads_changes).empty() ||
         (!action.from.empty() && std::ranges::any_of(action.to, applies_changes));
}

std::vector<std::string> open_sources(const services::broker::CustomActionOptions& action) {
  return sources_where(action, &connectors::Connector::is_open);
}

void diagnose_single_readers(const services::broker::CustomActions& actions, const core::Diagnostics& diagnostics) {
  for (auto& [name, action] : actions)
    for (auto& entry : action.from) {
      const auto endpoint = Endpoint::parse(entry.url);
      const auto placement = endpoint ? placement_of(endpoint.value()) : endpoint.error();
      if (placement && placement.value() == connectors::Connector::Placement::any)
        diagnostics
            .report({.code = "single-reader-needed"_code,
                     .problem =
                         "it needs a single reader: with several brokers, each reads it and its messages are doubled",
                     .remedy = "Run one broker, or set journal.url",
                     .subject = endpoint.value().name,
                     .action = name});
    }
}

}  // namespace flexi::apps
