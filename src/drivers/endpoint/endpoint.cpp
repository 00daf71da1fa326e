// SPDX-License-Identifier: Apache-2.0
#include "drivers/endpoint/endpoint.hpp"

#include <algorithm>
#include <cctype>

#include "runtime/config/config.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/references.hpp"
#include "runtime/config/spelling.hpp"
#include "runtime/staging_folder.hpp"
#include "runtime/text/lists.hpp"
#include "runtime/url/address_secrets.hpp"
#include "runtime/url/option_fragment.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_login.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::drivers {

using core::Result;

namespace {

/// Options that say where in a system its messages are, by how its schemes begin: they belong to the name, or two
/// queues of one server would be the same. Of no other: a web address has its secrets there.
constexpr std::pair<std::string_view, std::string_view> kPlaces[] = {
    {"amqp", "queue"},   {"amqp", "exchange"},  {"amqp", "key"},      {"postgres", "table"}, {"postgres", "changes"},
    {"sqlite", "table"}, {"sqlite", "changes"}, {"mysql", "changes"}, {"duckdb", "table"},   {"adbc", "table"}};

bool is_place(std::string_view scheme, std::string_view option) {
  return std::any_of(std::begin(kPlaces), std::end(kPlaces),
                     [&](auto& place) { return scheme.starts_with(place.first) && option == place.second; });
}

/// Whether the values of a repeated option add up, one on each line.
bool adds_up(std::string_view option) { return option == "null"; }

void add_options(Endpoint& endpoint, std::string_view query) {
  while (const auto option = runtime::take_parameter(query))
    endpoint.options.emplace_back(runtime::percent_decode(option->name), runtime::percent_decode(option->value));
}

Result<Endpoint> parse_expanded(std::string_view url) {
  Endpoint endpoint;
  if (url == "-") {
    endpoint.scheme = "file";
    endpoint.path = endpoint.name = "-";
    return endpoint;
  }
  const auto parts = runtime::split_url(url);
  const auto scheme = parts.scheme;
  const bool letters =
      std::all_of(scheme.begin(), scheme.end(), [](unsigned char c) { return std::isalnum(c) || c == '+'; });
  if (scheme.size() < 2 || !letters || !std::isalpha(static_cast<unsigned char>(scheme.front())))
    return core::invalid_argument("\"" + runtime::without_login(url) +
                                  "\" is not an address such as kafka://host:9092/topic or file:orders.jsonl");
  for (char c : scheme) endpoint.scheme += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  // Its login would be shown as part of a path.
  if (endpoint.scheme == "jdbc" && runtime::split_url(parts.target).has_authority)
    return core::invalid_argument(
        "JDBC URLs are not supported: remove \"jdbc:\", as in mysql://user:password@host/database");
  const bool names_driver = parts.hosts.empty() && !parts.path.empty() && parts.path.find_first_of(":=") == url.npos;
  if (endpoint.scheme == "adbc" && !names_driver)
    return core::invalid_argument("an ADBC address names a driver, as in 'adbc:snowflake?uri=${SNOWFLAKE_URI}'");
  add_options(endpoint, parts.query);
  std::string place;
  auto query = parts.query;
  while (const auto option = runtime::take_parameter(query))
    if (is_place(endpoint.scheme, option->name)) place.append(place.empty() ? "?" : "&").append(option->text);
  endpoint.name = endpoint.scheme + ":";
  if (parts.has_authority) {
    endpoint.user = runtime::percent_decode(parts.user);
    endpoint.password = runtime::percent_decode(parts.password);
    for (const auto host : runtime::split(parts.hosts, ","))
      if (!host.empty()) endpoint.hosts.emplace_back(host);
    endpoint.name.append("//").append(parts.hosts);
    if (const auto advice = runtime::advice(runtime::read_login(url)); !advice.empty()) {
      endpoint.name = endpoint.scheme + "://***";  // what was read as the host may be part of the password
      return endpoint.wrong(advice);
    }
  }
  endpoint.name.append(runtime::shown_path(std::string(parts.path))).append(place);
  // "file:///tmp/x" has no host, and its path begins with the slash.
  endpoint.path = runtime::percent_decode(parts.path.substr(parts.hosts.empty() || parts.path.empty() ? 0 : 1));
  return endpoint;
}

/// The options of an HTTP address are those of its fragment. The names of its query get the prefix '?', so that none is
/// taken for ours.
Result<Endpoint> parse_with_fragment(std::string_view url) {
  const auto fragment = runtime::find_option_fragment(url);
  FLEXI_TRY(auto endpoint, parse_expanded(url.substr(0, fragment)));
  if (!endpoint.scheme.starts_with("http")) return endpoint;
  for (auto& option : endpoint.options) option.first.insert(0, "?");
  if (fragment != url.npos) add_options(endpoint, url.substr(fragment + 1));
  return endpoint;
}

Result<Endpoint> parse_masked(std::string_view url) {
  FLEXI_TRY(const auto expanded, runtime::expand_address(url));
  auto parsed = parse_with_fragment(expanded);
  const auto written = runtime::name_of_address(url);
  if (!parsed && expanded != url)
    return core::invalid_argument(runtime::mask_secrets(written) + " does not expand to a valid address");
  FLEXI_TRY(auto endpoint, std::move(parsed));
  // A reference in the login or in an option that the name leaves out does not change the name.
  if (expanded != url && runtime::has_references(written)) endpoint.name = written;
  endpoint.plain_name = endpoint.name;
  if (endpoint.scheme.starts_with("http") || endpoint.scheme.starts_with("ws"))
    endpoint.name = runtime::mask_secrets(endpoint.name);
  return endpoint;
}

}  // namespace

Result<Endpoint> Endpoint::parse(std::string_view url) {
  const runtime::MaskedTemplate masked(url);
  auto parsed = parse_masked(masked.text);
  if (!parsed) return core::invalid_argument(masked.unmask(parsed.error().message));
  auto& endpoint = parsed.value();
  for (auto* text : {&endpoint.user, &endpoint.password, &endpoint.path, &endpoint.name, &endpoint.plain_name})
    *text = masked.unmask(*text);
  for (auto& host : endpoint.hosts) host = masked.unmask(host);
  for (auto& option : endpoint.options) option = {masked.unmask(option.first), masked.unmask(option.second)};
  return parsed;
}

std::string Endpoint::option(std::string_view key) const {
  std::string found;
  for (const auto& [given, value] : options) {
    if (given != key) continue;
    const bool is_added = adds_up(key) && !found.empty() && !value.empty();
    found = is_added ? found + '\n' + value : value;
  }
  return found;
}

Result<void> Endpoint::read_options(const runtime::Describe& describe) const {
  if (inspect) {
    inspect(describe);
    return core::cancelled("the options were only inspected");
  }
  runtime::ConfigSources sources;
  const auto known = runtime::list_settings(describe);
  for (const auto& [option, value] : options) {
    const auto is_named = [&](const runtime::SettingInfo& setting) { return setting.key == option; };
    const auto setting = std::find_if(known.begin(), known.end(), is_named);
    if (setting == known.end() && option == "events")
      return wrong("has no option \"events\": it belongs on the change source (PostgreSQL, MySQL or MongoDB), "
                   "as in postgres://host/shop?changes=orders&events=debezium, or on a destination with apply=changes");
    if (setting == known.end() && option == "parallelism")
      return wrong(R"(has no option "parallelism": it is a setting of the action, beside from and to)");
    if (setting == known.end() && option == "name")
      return wrong(R"(has no option "name": in from or to, write { name = "NAME", url = "ADDRESS" })");
    if (setting == known.end()) {
      std::string names;
      std::set<std::string> keys;
      for (auto& one : known) {
        names += (names.empty() ? "" : ", ") + one.key;
        keys.insert(one.key);
      }
      const auto* nearest = runtime::nearest_name(option, keys);
      return wrong("has no option \"" + option + "\"" + (names.empty() ? "" : ": the options are " + names) +
                   (nearest ? "; did you mean " + *nearest + "?" : ""));
    }
    sources.flags.emplace_back(setting->flag, adds_up(option) ? this->option(option) : value);
  }
  auto problems = runtime::read_config(describe, sources);
  if (problems.empty()) problems = runtime::check_described(describe);
  if (problems.empty()) return core::ok();
  const auto& first = problems.front();
  return wrong("option " + first.path.substr(first.path.starts_with("--") ? 2 : 0) + " " + first.message);
}

std::vector<std::string> Endpoint::hosts_or(std::string_view host, std::uint16_t port) const {
  auto all = hosts.empty() ? std::vector<std::string>{std::string(host)} : hosts;
  for (auto& one : all)
    if (!runtime::split_host_port(one).port) one += ":" + std::to_string(port);
  return all;
}

}  // namespace flexi::drivers
