// SPDX-License-Identifier: Apache-2.0
// `flexiconnect connectors`. The options come from the descriptions by which the connectors' factories validate an
// address.

#include <algorithm>
#include <cctype>
#include <iomanip>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "apps/cli/commands.hpp"
#include "apps/cli/help.hpp"
#include "apps/flows/endpoints.hpp"
#include "runtime/config/config.hpp"
#include "runtime/config/spelling.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps::cli {

using connectors::Connector;

namespace {

struct ConnectorsOptions {
  std::string name{};
  bool json = false, page = false;
};

struct ConnectorRole {
  const char* name;
  std::vector<runtime::SettingInfo> options{};
};

std::vector<ConnectorRole> roles_of(const Connector& connector) {
  std::vector<ConnectorRole> roles;
  auto endpoint = drivers::Endpoint::parse(connector.example).value();
  endpoint.reader.clear();  // a default that is derived from it is no constant
  endpoint.inspect = [&roles](const runtime::Describe& describe) {
    roles.back().options = runtime::list_settings(describe);
  };
  if (connector.source) {
    roles.push_back({"source"});
    (void)connector.source(endpoint);
    roles.back().options.push_back(
        {.key = "id",
         .doc = "The header or top-level JSON field that identifies a message, so that duplicates are dropped"});
    if (connector.placement == Connector::Placement::group)
      roles.back().options.push_back({.key = "readers",
                                      .doc = "In a cluster, all (the default): every process reads a share; one: a "
                                             "single process reads, which keeps the order"});
  }
  if (connector.destination) {
    roles.push_back({"destination"});
    (void)connector.destination(endpoint);
  }
  for (auto& role : roles)
    if (connector.placement == Connector::Placement::host)
      role.options
          .push_back({.key = "shared",
                      .doc = "In a cluster, yes: all hosts have this same address, so any one process may use it"});
  for (auto& role : roles)
    for (auto& option : role.options) {
      if (option.value == "\"\"" || option.key == "client_id") option.value.clear();
      if (!option.allowed.empty() && option.doc.find(option.allowed.substr(0, 4)) == std::string::npos)
        option.doc += " (" + option.allowed + ")";
    }
  return roles;
}

std::string copy_support(const Connector& connector) {
  if (!connector.source) return {};
  return std::string("`copy` supports --drain and --limit") + (connector.can_peek ? ", --peek" : "") +
         (connector.position == Connector::Position::none ? "." : ", --restart.");
}

/// By role. A webhook has one, although it is not its connector's destination.
std::vector<std::pair<std::string, connectors::Guarantee>> guarantees_of(const Connector& connector) {
  std::vector<std::pair<std::string, connectors::Guarantee>> all{{"source", connector.as_source},
                                                                 {"destination", connector.as_destination}};
  std::erase_if(all, [](auto& role) { return role.second.delivery.empty(); });
  return all;
}

void print_connector(const Connector& connector) {
  std::cout << connector.schemes.front() << ": " << connector.summary << "\n\n  " << connector.example
            << "\n\nOrder: " << connector.order << "\n";
  for (const auto& [role, guarantee] : guarantees_of(connector)) {
    std::cout << "Guarantees as a " << role << ": " << guarantee.delivery << "\n";
    for (const auto condition : guarantee.conditions) std::cout << "  - " << condition << "\n";
  }
  std::cout << copy_support(connector) << "\n";
  for (const auto& [role, options] : roles_of(connector)) {
    std::cout << "\nOptions as a " << role << ":\n";
    for (const auto& option : options)
      std::cout << "  " << std::left << std::setw(18) << option.key + " " << option.doc
                << (option.value.empty() ? "" : " [default: " + option.value + "]") << "\n";
  }
}

std::string option_row(const runtime::SettingInfo& option) {
  return "| `" + option.key + "` | " + (option.value.empty() ? "" : "`" + option.value + "`") + " | " + option.doc +
         " |\n";
}

/// The option_row() of the options that several connectors have, by name. Of several meanings, the most common one.
std::map<std::string, std::string> shared_options(std::span<const Connector* const> listed) {
  std::map<std::string, std::map<std::string, std::set<const Connector*>>> users;
  for (const auto* connector : listed)
    for (const auto& role : roles_of(*connector))
      for (const auto& option : role.options) users[option.key][option_row(option)].insert(connector);
  std::map<std::string, std::string> shared;
  for (const auto& [name, meanings] : users) {
    const auto common = std::ranges::max_element(meanings, {}, [](auto& meaning) { return meaning.second.size(); });
    if (common->second.size() > 1) shared[name] = common->first;
  }
  return shared;
}

void print_connector_section(const Connector& connector, const std::map<std::string, std::string>& shared) {
  std::cout << "\n## " << connector.schemes.front() << "\n\n"
            << connector.summary << ": `" << connector.example << "`\n\n"
            << "See its [guarantees](connector-guarantees.md#" << connector.schemes.front() << ")."
            << (connector.source ? " " : "") << copy_support(connector) << "\n";
  for (const auto& [role, options] : roles_of(connector)) {
    std::string own_rows, shared_names;
    for (const auto& option : options) {
      const bool is_shared = shared.contains(option.key) && shared.at(option.key) == option_row(option);
      if (is_shared) shared_names += (shared_names.empty() ? "`" : ", `") + option.key + "`";
      else own_rows += option_row(option);
    }
    if (!shared_names.empty())
      std::cout << "\nA " << role << " has the [shared options](#shared-options) " << shared_names << ".\n";
    if (!own_rows.empty()) std::cout << "\n| " << role << " option | default | meaning |\n|---|---|---|\n" << own_rows;
  }
}

void print_connectors_page(std::span<const Connector* const> listed) {
  std::cout << "# Connector options\n\nOptions follow an address, as in `file:orders.csv?format=csv&skip=2`. `make "
               "reference` generates this page from the program.\n";
  const auto shared = shared_options(listed);
  for (const auto* connector : listed) print_connector_section(*connector, shared);
  if (!shared.empty()) std::cout << "\n## Shared options\n\n| option | default | meaning |\n|---|---|---|\n";
  for (const auto& option : shared) std::cout << option.second;
}

void add_connector_json(runtime::JsonWriter& json, const Connector& connector) {
  json.begin_object()
      .field("name", connector.schemes.front())
      .field("summary", connector.summary)
      .field("example", connector.example);
  auto summary = "Order: " + std::string(connector.order) + ".";
  for (const auto& [role, guarantee] : guarantees_of(connector)) {
    summary.append(" As a ").append(role).append(": ").append(guarantee.delivery).append(".");
    json.key("as_" + role).begin_object().field("delivery", guarantee.delivery).key("conditions").begin_array();
    for (const auto condition : guarantee.conditions) json.value(condition);
    json.end_array().end_object();
  }
  json.field("order", connector.order).field("guarantees", summary).field("peek", connector.can_peek);
  for (const auto& [role, options] : roles_of(connector)) {
    json.key(role).begin_array();
    for (const auto& option : options)
      json.begin_object()
          .field("option", option.key)
          .field("default", option.value)
          .field("meaning", option.doc)
          .end_object();
    json.end_array();
  }
  json.end_object();
}

int show_connectors(const ConnectorsOptions& options) {
  std::vector<const Connector*> chosen;
  std::set<std::string> names;
  for (const auto* connector : all_connectors()) {
    names.insert(connector->schemes.begin(), connector->schemes.end());
    if (options.name.empty() ||
        std::ranges::count(connector->schemes, options.name.substr(0, options.name.find(':'))) > 0)
      chosen.push_back(connector);
  }
  if (chosen.empty()) {
    const auto* nearest = runtime::nearest_name(options.name, names);
    std::cerr << "flexiconnect: there is no connector " << options.name
              << (nearest ? "; did you mean " + *nearest + "?" : ": `flexiconnect connectors` lists them") << "\n";
    return exit_refused;
  }
  std::ranges::sort(chosen, {}, [](auto* connector) { return connector->schemes.front(); });
  if (options.json) {
    runtime::JsonWriter json;
    json.begin_array();
    for (const auto* connector : chosen) add_connector_json(json, *connector);
    std::cout << json.end_array().take() << "\n";
  } else if (options.page) {
    print_connectors_page(chosen);
  } else if (!options.name.empty()) {
    print_connector(*chosen.front());
  } else {
    for (const auto* connector : chosen)
      std::cout << std::left << std::setw(12) << connector->schemes.front() << connector->summary << "\n";
    std::cout << "\nAn http:// or https:// destination is a webhook. For options and guarantees, add a name: "
                 "`flexiconnect connectors file`\n";
  }
  return exit_ok;
}

std::optional<runtime::SettingInfo> find_address_option(std::string key) {
  std::ranges::replace(key, '-', '_');
  for (const auto* connector : all_connectors())
    for (const auto& role : roles_of(*connector))
      for (const auto& option : role.options)
        if (option.key == key) return option;
  return std::nullopt;
}

/// Repeats nothing that may be a secret or needs escaping.
std::string_view example_value(const runtime::SettingInfo& option, std::string_view typed) {
  if (option.is_bool) return runtime::parse_switch(typed).value_or(true) ? "yes" : "no";
  const bool is_plain = !typed.empty() && !typed.starts_with("--") && std::ranges::all_of(typed, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view(",.;|/_-").find(c) != std::string_view::npos;
  });
  return is_plain && !option.is_secret ? typed : "VALUE";
}

}  // namespace

void suggest_address_options(const CLI::App& app, std::span<char* const> arguments) {
  constexpr const char* kWithAddresses[] = {"copy", "sync", "mirror", "verify", "inspect"};
  if (std::ranges::none_of(kWithAddresses, [&app](const char* name) { return app.got_subcommand(name); })) return;
  const auto unknown = app.remaining(true);
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string argument = arguments[i];
    if (!argument.starts_with("--") || std::ranges::count(unknown, argument) == 0) continue;
    const auto flag = argument.substr(0, argument.find('='));
    const auto option = find_address_option(flag.substr(2));
    if (!option) continue;
    const std::string next = i + 1 < arguments.size() ? arguments[i + 1] : "";
    const auto value = flag == argument ? next : argument.substr(flag.size() + 1);
    std::cerr << "Instead of " << flag << ", add the option to the source or destination: 'ADDRESS?" << option->key
              << "=" << example_value(*option, value) << "'. `flexiconnect connectors NAME` lists the options.\n";
  }
}

void add_connectors(Commands& commands) {
  auto& options = commands.keep<ConnectorsOptions>();
  auto& command = commands.add(
      commands.app, "connectors", "List the kinds of sources and destinations, or explain one",
      [&] { return show_connectors(options); }, kOther);
  command.add_option("name", options.name, "Such as file or kafka");
  auto* json = command.add_flag("--json", options.json, "Print JSON");
  command.add_flag("--page", options.page, "Print the reference page, in Markdown")->excludes(json);
}

}  // namespace flexi::apps::cli
