// SPDX-License-Identifier: Apache-2.0
#pragma once

// Splits addresses, and neither validates nor decodes them. Stored names depend on the results
// (tests/released/README.md). Boost.URL's parser cannot do this, because addresses may have several hosts, spaces, a
// bare '%', and a '#' that begins no fragment.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// Views into a text such as "kafka://me:secret@one:9092,two/orders?group=erp".
struct UrlParts {
  std::string_view scheme{};     ///< "kafka"; empty: the text is only a target
  bool has_authority = false;    ///< "//" follows the scheme
  std::string_view authority{};  ///< the login and the hosts
  std::string_view login{};      ///< "me:secret@"
  std::string_view user{}, password{};
  std::string_view hosts{};   ///< "one:9092,two"
  std::string_view origin{};  ///< all before the target
  std::string_view target{};  ///< "/orders?group=erp"
  std::string_view path{};    ///< "/orders"
  std::string_view query{};   ///< "group=erp"

  /// The position of the authority in the text.
  std::size_t authority_offset() const { return origin.size() - authority.size(); }
  /// "kafka://one:9092,two"
  std::string origin_without_login() const { return std::string(origin.substr(0, authority_offset())).append(hosts); }
  /// The target for an HTTP request line, which starts with a slash.
  std::string request_target() const { return std::string(target.starts_with('/') ? "" : "/").append(target); }
};

UrlParts split_url(std::string_view url);
/// For an address whose ${references} are not expanded: they may contain delimiters.
UrlParts split_unexpanded_url(std::string_view url);

std::string_view without_query(std::string_view url);
/// Removes the first segment of a target, with its leading slash.
std::string_view take_segment(std::string_view& target);

struct HostPort {
  std::string_view host{};  ///< without the brackets of an IPv6 address
  std::optional<std::string_view> port{};
};
/// "host", "host:80", "[::1]" or "[::1]:80"
HostPort split_host_port(std::string_view text);
std::string join_host_port(std::string_view host, std::uint16_t port);
/// None unless all of the text is a number from 0 to 65535.
std::optional<std::uint16_t> parse_port(std::string_view text);

}  // namespace flexi::runtime
