// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/url_parts.hpp"

#include <algorithm>
#include <charconv>

#include "runtime/config/references.hpp"

namespace flexi::runtime {

namespace {

/// @param find_first_of finds any of several delimiters in a text
UrlParts split_at_delimiters(std::string_view url, auto find_first_of) {
  const auto before = [&](std::string_view text, std::string_view delimiters) {
    return text.substr(0, find_first_of(text, delimiters));
  };
  const auto after = [](std::string_view text, std::string_view first) {
    return text.substr(std::min(first.size() + 1, text.size()));
  };
  UrlParts parts{.target = url};
  if (const auto scheme = before(url, ":/?"); url.substr(scheme.size()).starts_with(':')) {
    parts.scheme = scheme;
    parts.target = after(url, scheme);
    parts.has_authority = parts.target.starts_with("//");
  }
  if (parts.has_authority) {
    parts.authority = before(parts.target.substr(2), "/?");
    parts.target.remove_prefix(2 + parts.authority.size());
    if (const auto at = parts.authority.rfind('@'); at != url.npos) {
      parts.login = parts.authority.substr(0, at + 1);
      parts.user = before(parts.login.substr(0, at), ":");
      parts.password = after(parts.login.substr(0, at), parts.user);
    }
    parts.hosts = parts.authority.substr(parts.login.size());
  }
  parts.origin = url.substr(0, url.size() - parts.target.size());
  parts.path = before(parts.target, "?");
  parts.query = after(parts.target, parts.path);
  return parts;
}

}  // namespace

UrlParts split_url(std::string_view url) {
  return split_at_delimiters(url, [](std::string_view text, std::string_view delimiters) {
    return text.find_first_of(delimiters);
  });
}

UrlParts split_unexpanded_url(std::string_view url) {
  return split_at_delimiters(url, [](std::string_view text, std::string_view delimiters) {
    return find_outside_references(text, delimiters);
  });
}

std::string_view without_query(std::string_view url) { return url.substr(0, url.find('?')); }

std::string_view take_segment(std::string_view& target) {
  const auto segment = target.substr(0, target.find_first_of("/?", 1));
  target.remove_prefix(segment.size());
  return segment;
}

HostPort split_host_port(std::string_view text) {
  HostPort parts{.host = text};
  if (const auto last = text.find_last_of(":]"); last != text.npos && text[last] == ':')
    parts = {.host = text.substr(0, last), .port = text.substr(last + 1)};
  if (parts.host.starts_with('[') && parts.host.ends_with(']'))
    parts.host = parts.host.substr(1, parts.host.size() - 2);
  return parts;
}

std::string join_host_port(std::string_view host, std::uint16_t port) {
  const std::string name(host);
  return (!host.contains(':') ? name : "[" + name + "]") + ":" + std::to_string(port);
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(port) : std::nullopt;
}

}  // namespace flexi::runtime
