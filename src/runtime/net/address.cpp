// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/address.hpp"

#include "runtime/url/url_login.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime::net {

core::Result<Authority> parse_authority(std::string_view text, std::uint16_t default_port) {
  const auto wrong = [&] { return core::invalid_argument("an address must be host:port, e.g. 127.0.0.1:8080, not \"" + std::string(text) + "\""); };
  const auto [host, port] = split_host_port(text);
  if (host.find_first_of(text.starts_with('[') ? "[]" : ":") != host.npos) return wrong();
  Authority authority{.host = std::string(host), .port = default_port};
  for (unsigned char c : authority.host)
    if (c <= 0x20 || c >= 0x7f || c == '/' || c == '@' || c == '?' || c == '#') return wrong();
  // Several hosts, with commas between: none of them may be missing.
  const std::string list = "," + authority.host + ",";
  if (list.size() > 2 && list.find(",,") != list.npos) return wrong();
  if (!port) return authority;
  const auto number = parse_port(*port);
  if (!number) return wrong();
  authority.port = *number;
  return authority;
}

core::Result<Authority> parse_endpoint(std::string_view text, std::string_view scheme, std::uint16_t default_port) {
  const auto wrong = core::invalid_argument("an endpoint must be " + std::string(scheme) + "://host:port with a port of 1 to 65535 and no path, not \"" + without_login(text) + "\"");
  const auto parts = split_url(text);
  if (parts.scheme != scheme || !(parts.target.empty() || parts.target == "/")) return wrong;
  auto authority = parse_authority(parts.authority, default_port);
  if (!authority || authority.value().host.empty() || authority.value().port == 0) return wrong;
  return authority;
}

core::Result<Url> parse_url(std::string_view text, std::string_view scheme, std::uint16_t default_port) {
  const auto parts = split_url(text);
  Url url;
  auto authority = parse_endpoint(parts.origin, scheme, default_port);
  if (!authority) return core::invalid_argument("an address must be " + std::string(scheme) + "://host:port/path with a port of 1 to 65535, not \"" + without_login(text) + "\"");
  url.authority = authority.value();
  url.target = parts.request_target();
  for (unsigned char c : url.target) {
    if (c <= 0x20 || c >= 0x7f || c == '#' || c == '"' || c == '<' || c == '>' || c == '\\')
      return core::invalid_argument("the path of \"" + without_login(text) + "\" must be percent-encoded and without #");
  }
  return url;
}

core::Result<boost::asio::ip::tcp::endpoint> parse_listen(std::string_view text, std::uint16_t default_port) {
  auto authority = parse_authority(text, default_port);
  boost::system::error_code ec;
  boost::asio::ip::address address;
  if (authority) {
    auto host = authority.value().host;
    if (host == "localhost") host = "127.0.0.1";
    if (host.empty() || host == "*") host = "0.0.0.0";
    address = boost::asio::ip::make_address(host, ec);
  }
  if (!authority || ec || text.empty())
    return core::invalid_argument("must be an IP address (or localhost) and a port, e.g. 127.0.0.1:8080, [::1]:8080 or 0.0.0.0:8080, not \"" + std::string(text) + "\"");
  return boost::asio::ip::tcp::endpoint(address, authority.value().port);
}

bool is_loopback(const boost::asio::ip::address& address) {
  namespace ip = boost::asio::ip;
  if (address.is_v6() && address.to_v6().is_v4_mapped()) return ip::make_address_v4(ip::v4_mapped, address.to_v6()).is_loopback();
  return address.is_loopback();
}

std::string to_authority(const boost::asio::ip::tcp::endpoint& endpoint) {
  return to_authority(Authority{endpoint.address().to_string(), endpoint.port()});
}

std::string to_authority(const Authority& authority) { return join_host_port(authority.host, authority.port); }

}  // namespace flexi::runtime::net
