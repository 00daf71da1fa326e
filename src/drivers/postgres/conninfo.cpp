// SPDX-License-Identifier: Apache-2.0
#include "drivers/postgres/conninfo.hpp"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <cctype>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <ranges>

#include "drivers/postgres/libpq.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/lists.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_login.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::drivers::postgres {

namespace {

std::vector<std::string> comma_list(const std::string& list) {
  return std::ranges::to<std::vector<std::string>>(runtime::split(list, ","));
}

std::string value_or_environment(const Conninfo::Values& values, const char* key, const char* variable) {
  if (auto it = values.find(key); it != values.end()) return it->second;
  const char* text = std::getenv(variable);
  return text ? text : "";
}

/// Keywords that other drivers take and libpq doesn't know, and that make no difference here: sessions of ours have times in UTC, tables are named in
/// full, and pools have settings of their own.
bool means_nothing_here(std::string_view keyword) {
  const auto key = runtime::in_lower_case(keyword);
  constexpr std::string_view kNames[] = {"timezone", "search_path", "schema", "pgbouncer", "connection_limit", "default_query_exec_mode", "description_cache_capacity"};
  return std::find(std::begin(kNames), std::end(kNames), key) != std::end(kNames) || key.starts_with("pool_") || key.starts_with("statement_cache_");
}

std::string without_meaningless_in_url(const std::string& url) {
  auto query = runtime::split_url(url).query;
  std::string kept;
  bool has_meaningless = false;
  while (const auto parameter = runtime::take_parameter(query)) {
    if (means_nothing_here(parameter->name)) has_meaningless = true;
    else kept.append(kept.empty() ? "?" : "&").append(parameter->text);
  }
  return has_meaningless ? std::string(runtime::without_query(url)) + kept : url;  // libpq allows "?&" in a password
}

bool is_url(const std::string& dsn) { return dsn.starts_with("postgresql://") || dsn.starts_with("postgres://"); }

bool is_port(const std::string& text) { return text.size() <= 5 && std::all_of(text.begin(), text.end(), [](unsigned char c) { return std::isdigit(c); }); }

/// Source: PostgreSQL manual, 34.1.1.1 (keyword/value connection strings): blanks around '=', quotes and backslashes in a value
std::string without_meaningless(const std::string& dsn) {
  if (is_url(dsn)) return without_meaningless_in_url(dsn);
  const auto is_blank = [&](std::size_t at) { return at < dsn.size() && std::isspace(static_cast<unsigned char>(dsn[at])); };
  std::string kept;
  for (std::size_t at = 0; at < dsn.size();) {
    const auto begin = at;
    while (is_blank(at)) ++at;
    const auto key = at;
    while (at < dsn.size() && dsn[at] != '=' && !is_blank(at)) ++at;
    const auto name = dsn.substr(key, at - key);
    while (is_blank(at)) ++at;
    if (at < dsn.size() && dsn[at] == '=') ++at;
    while (is_blank(at)) ++at;
    const bool quoted = at < dsn.size() && dsn[at] == '\'';
    if (quoted) ++at;
    while (at < dsn.size() && (quoted ? dsn[at] != '\'' : !is_blank(at))) at += dsn[at] == '\\' ? 2 : 1;
    if (quoted) ++at;
    at = std::min(at, dsn.size());
    if (!means_nothing_here(name)) kept += dsn.substr(begin, at - begin);
  }
  return kept;
}

}  // namespace

bool Conninfo::Host::wants_resolving() const {
  if (!address.empty() || name.empty() || name.front() == '/' || name.front() == '@') return false;
  boost::system::error_code ec;
  boost::asio::ip::make_address(name, ec);
  return bool(ec);
}

core::Result<Conninfo> Conninfo::parse(const std::string& dsn) {
  const auto login = is_url(dsn) ? runtime::read_login(dsn) : runtime::UrlLogin{};
  const auto hint = runtime::advice(login);
  if (login.reading == runtime::UrlLogin::Reading::wrong) return core::invalid_argument("would be misread: " + hint);
  // libpq's own words repeat what it could not read, which may be the password.
  const auto wrong = core::invalid_argument(
      "is not a PostgreSQL connection string: write \"host=postgres port=5432 user=u password=p dbname=users sslmode=prefer\" or "
      "postgresql://u:p@postgres:5432/users" + (hint.empty() ? "" : "; " + hint));
  if (dsn.find('\0') != dsn.npos) return wrong;
  char* words = nullptr;
  std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(PQconninfoParse(without_meaningless(dsn).c_str(), &words), PQconninfoFree);
  PQfreemem(words);
  if (!options) return wrong;
  Conninfo info;
  for (auto* option = options.get(); option->keyword; ++option)
    if (option->val && *option->val) info.values[option->keyword] = option->val;
  info.session = value_or_environment(info.values, "target_session_attrs", "PGTARGETSESSIONATTRS");
  const auto names = comma_list(value_or_environment(info.values, "host", "PGHOST"));
  const auto addresses = comma_list(value_or_environment(info.values, "hostaddr", "PGHOSTADDR"));
  const auto ports = comma_list(value_or_environment(info.values, "port", "PGPORT"));
  const auto count = std::max(names.size(), addresses.size());
  const auto fits_or_is_empty = [count](auto& list) { return list.size() == count || list == std::vector<std::string>{""}; };
  const bool fits = fits_or_is_empty(names) && fits_or_is_empty(addresses) && (ports.size() == count || ports.size() == 1);
  if (!fits) return core::invalid_argument("has different numbers of hosts and of addresses or ports: give one port, or one for each host");
  for (std::size_t i = 0; i < count; ++i)
    info.hosts.push_back({names.size() == count ? names[i] : "", addresses.size() == count ? addresses[i] : "", ports[ports.size() == 1 ? 0 : i]});
  // What is no port is the rest of a password whose '@' is missing, or behind an unescaped '/'.
  if (is_url(dsn) && !std::all_of(ports.begin(), ports.end(), is_port)) return wrong;
  if (login.reading == runtime::UrlLogin::Reading::doubtful) info.unshown = "a server whose name is hidden, because an @ follows the host: write %40 for it";
  return info;
}

std::string Conninfo::where() const {
  if (!unshown.empty()) return unshown;
  std::string text;
  for (auto& host : hosts) {
    if (!text.empty()) text += ',';
    text += host.name.empty() ? (host.address.empty() ? "local socket" : host.address) : host.name;
    if (!host.port.empty()) text += ":" + host.port;
  }
  if (auto it = values.find("dbname"); it != values.end()) text += "/" + it->second;
  return text;
}

}  // namespace flexi::drivers::postgres
