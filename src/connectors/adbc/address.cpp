// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/address.hpp"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <vector>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

using Secrets = std::vector<std::string>;

bool has_driver_prefix(std::string_view option) { return option.starts_with("adbc.") || option.starts_with("db."); }

std::map<std::string, std::string> database_options_of(const drivers::Endpoint& endpoint) {
  std::map<std::string, std::string> options;
  for (const auto& [name, value] : endpoint.options) {
    const bool is_standard = name == "uri" || name == "username" || name == "password";
    if ((is_standard && !value.empty()) || has_driver_prefix(name))
      options[name.substr(name.starts_with("db.") ? 3 : 0)] = value;
  }
  return options;
}

bool names_secret(std::string_view option) {
  constexpr std::string_view kWords[] = {"authorization", "credential", "key", "pass", "pwd", "secret", "token"};
  const auto name = runtime::in_lower_case(option);
  return std::ranges::any_of(kWords, [&name](auto word) { return name.contains(word); });
}

/// Removes the values of secret parameters from a URI, or from a list such as "host=db password='a b'".
void extract_secret_parameters(std::string& uri, Secrets& secrets) {
  const char separator = uri.find('?') < uri.find('=') ? '&' : uri.contains(';') ? ';' : ' ';
  for (auto equals = uri.find('='); equals != uri.npos; equals = uri.find('=', equals + 1)) {
    const auto name = uri.find_last_of("?&; :", uri.find_last_not_of("= ", equals)) + 1;
    const auto value = std::min(uri.find_first_not_of(' ', equals + 1), uri.size());
    if (!names_secret(uri.substr(name, equals - name))) continue;
    const bool is_quoted = uri[value] == '\'' || uri[value] == '"' || uri[value] == '{';
    const auto end = uri.find(separator, is_quoted ? uri.find(uri[value] == '{' ? '}' : uri[value], value + 1) : value);
    secrets.push_back(uri.substr(value, end - value));
    uri.erase(value, end - value);
  }
}

/// Also where the scheme is left out, as in user:password@account/database.
void extract_password(std::string& uri, Secrets& secrets) {
  const auto scheme = uri.find("://");
  const auto colon = uri.find(':', scheme == uri.npos ? 0 : scheme + 3);
  const auto at = uri.rfind('@', uri.find('=', uri.find('?')));
  if (at == uri.npos || colon > at || uri.find('=') < colon) return;
  secrets.push_back(uri.substr(colon + 1, at - colon - 1));
  uri.erase(colon, at - colon);
}

/// @return the rest
std::string extract_secrets(const std::map<std::string, std::string>& options, Secrets& secrets) {
  std::string rest;
  for (auto [name, value] : options) {
    if (names_secret(name)) {
      secrets.push_back(value);
      continue;
    }
    extract_password(value, secrets);
    extract_secret_parameters(value, secrets);
    rest += name + "=" + value + "\n";
  }
  return rest;
}

void describe_address(runtime::OptionVisitor& v, Address& address, Address::Role role, std::string& passed_on) {
  v.field("uri", passed_on, "The driver's connection string. Options named adbc.* and db.NAME go to the driver too");
  v.field("username", passed_on, "For a driver that takes it apart from the uri");
  v.field("password", passed_on, "For a driver that takes it apart from the uri");
  v.field("entrypoint", address.entrypoint, "The driver's initialising function, if it has an unusual name");
  v.field("schema", address.schema, "The schema or data set; by default the connection's");
  v.field("table", address.table, "The table, as NAME or SCHEMA.NAME");
  if (role == Address::Role::source) v.field("query", address.query, "A SELECT statement to read instead of a table");
  else v.field("cast", address.cast, "The types of columns, as in zip=text");
}

}  // namespace

Result<Address> Address::of(drivers::Endpoint endpoint, Role role) {
  Address address{.name = endpoint.name, .driver = endpoint.path, .database_options = database_options_of(endpoint)};
  // Commands give the last three to every database, and they always hold here.
  std::erase_if(endpoint.options, [](const auto& option) {
    const auto text = option.first + "=" + option.second;
    return has_driver_prefix(text) || text == "cursor=none" || text == "create=yes" || text == "empty=text";
  });
  if (!(endpoint.option("cursor") + endpoint.option("changes") + endpoint.option("apply")).empty())
    return endpoint.wrong("cannot be followed, mirrored or verified: use sync, with --cursor or --dry-run");
  std::string passed_on;
  auto read = endpoint.read_options([&](auto& v) { describe_address(v, address, role, passed_on); });
  if (!read && endpoint.option("uri").find('?') != std::string::npos)
    read.error().message += " (within the uri, write %26 for &, or pass it as uri=${VARIABLE})";
  FLEXI_TRY(read);
  // Some drivers would open a database in memory.
  if (address.database_options.empty()) return endpoint.wrong("names no database: add ?uri=CONNECTION_STRING");
  return address;
}

std::string Address::without_secrets(std::string text) const {
  constexpr std::size_t kMinPieceBytes = 4;
  Secrets secrets;
  extract_secrets(database_options, secrets);
  for (const auto& secret : secrets) {
    boost::replace_all(text, secret, "***");
    boost::replace_all(text, runtime::percent_decode(secret), "***");
    // A driver takes the parts of a password that lacks its escapes for a host or a port.
    for (std::size_t at = 0, end = 0; at < secret.size(); at = end + 1) {
      end = std::min(secret.find_first_of("@/:?# '\"{}", at), secret.size());
      if (end - at >= kMinPieceBytes) boost::replace_all(text, secret.substr(at, end - at), "***");
    }
  }
  return text;
}

std::string database_selector(const drivers::Endpoint& endpoint) {
  Secrets secrets;
  return "database=" + std::to_string(runtime::murmur64(extract_secrets(database_options_of(endpoint), secrets)));
}

}  // namespace flexi::connectors::adbc
