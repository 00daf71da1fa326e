// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/url_login.hpp"

#include <algorithm>

#include "runtime/url/percent_coding.hpp"

namespace flexi::runtime {

namespace {

/// Behind "scheme://"; npos: it is no URL.
std::size_t begin_of(std::string_view url) {
  const auto scheme = url.find("://");
  return scheme == url.npos ? url.npos : scheme + 3;
}

/// Where the options' values begin, which may hold any character: "?application_name=me@here".
std::size_t end_of_names(std::string_view rest) {
  const auto options = rest.find('?');
  return std::min(options == rest.npos ? options : rest.find('=', options), rest.size());
}

/// "app:pass/word…" cannot be a host and a port.
bool has_word_as_port(std::string_view rest) {
  const auto host = rest.substr(0, rest.find_first_of("/?,["));
  const auto colon = host.find(':');
  return colon != host.npos && host.find_first_not_of("0123456789", colon + 1) != host.npos && !host.contains("${");
}

/// Source: RFC 3986, 2.1 (percent-encoding) and 2.2 (reserved characters)
std::string escapes_for(std::string_view login) {
  std::string reserved, escapes;
  const auto password = std::min(login.find(':'), login.size());
  for (std::size_t at = 0; at < login.size(); ++at) {
    const bool unescaped = login[at] == '%' ? !leading_escape(login.substr(at))
                                            : std::string_view("@/:?#[]").find(login[at]) != std::string_view::npos;
    if (unescaped && at != password && reserved.find(login[at]) == std::string::npos) reserved += login[at];
  }
  for (char c : reserved)
    escapes.append(escapes.empty() ? "" : ", ").append(percent_escape(c)).append(" for ").append(1, c);
  return escapes;
}

}  // namespace

UrlLogin read_login(std::string_view url) {
  using Reading = UrlLogin::Reading;
  const auto begin = begin_of(url);
  if (begin == url.npos) return {};
  const auto rest = url.substr(begin);
  const auto first = rest.find('@');
  const bool has_login = first < rest.find('/');
  if (!has_login && first != rest.npos && has_word_as_port(rest))
    return {Reading::wrong, escapes_for(rest.substr(0, rest.rfind('@')))};
  const auto hosts = has_login ? first + 1 : 0;
  const auto names = rest.substr(hosts, end_of_names(rest.substr(hosts)));
  const auto last = names.rfind('@');
  if (last == names.npos) return {Reading::certain, has_login ? escapes_for(rest.substr(0, first)) : ""};
  const auto path = std::min(names.find_first_of("/?"), names.size());
  const bool in_hosts = names.find('@') < path;
  // A name has no further slash, and nothing but a name stands where an '@' may.
  const bool name_goes_on = names.find('/', last) != names.npos || (path < names.size() && names[path] == '?');
  return {in_hosts || name_goes_on ? Reading::wrong : Reading::doubtful, escapes_for(rest.substr(0, hosts + last))};
}

std::string advice(const UrlLogin& login) {
  return login.escapes.empty() ? "" : "in user and password write " + login.escapes;
}

LoginSplit split_at_login(std::string_view url) {
  const auto begin = begin_of(url);
  if (begin == url.npos) return {.rest = url};
  const auto prefix = url.substr(0, begin), rest = url.substr(begin);
  const auto at = rest.rfind('@');
  if (at == rest.npos) return {.prefix = prefix, .rest = rest};
  const auto login = rest.substr(0, at), user = login.substr(0, login.find(':'));
  return {.prefix = prefix,
          .has_login = true,
          .user = user,
          .password = login.substr(std::min(user.size() + 1, at)),
          .rest = rest.substr(at + 1)};
}

std::string without_login(std::string_view url) {
  const auto parts = split_at_login(url);
  return std::string(parts.prefix).append(parts.has_login ? "***@" : "").append(parts.rest);
}

}  // namespace flexi::runtime
