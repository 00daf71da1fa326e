// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_helo.hpp"

#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <memory>

namespace flexi::mailers::smtp {

namespace {

using boost::asio::ip::udp;

/// A name that a stranger may look up: letters, digits, hyphens, and a dot within.
bool is_full_name(std::string_view name) {
  const auto plain = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '.';
  };
  const auto dot = name.find('.');
  if (dot == std::string_view::npos || dot == 0 || name.back() == '.' || !std::all_of(name.begin(), name.end(), plain))
    return false;
  return !name.starts_with("localhost.") && !name.ends_with(".localdomain");
}

/// @return empty where the machine has none
std::string full_name() {
  char name[256] = {};
  if (::gethostname(name, sizeof name - 1) != 0) return {};
  if (is_full_name(name)) return name;
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_CANONNAME;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(name, nullptr, &hints, &found) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all(found, &::freeaddrinfo);
  return all->ai_canonname && is_full_name(all->ai_canonname) ? all->ai_canonname : "";
}

/// Connecting a datagram's socket sends nothing; it only chooses a way.
std::string address_towards(const std::string& host, std::int64_t port) {
  boost::asio::io_context context;
  boost::system::error_code failure;
  for (const auto& entry :
       udp::resolver(context).resolve(host, std::to_string(port), udp::resolver::numeric_service, failure)) {
    udp::socket socket(context);
    socket.connect(entry.endpoint(), failure);
    if (failure) continue;
    const auto own = socket.local_endpoint(failure).address();
    if (!failure) return (own.is_v6() ? "[IPv6:" : "[") + own.to_string() + "]";
  }
  return "[127.0.0.1]";
}

}  // namespace

std::string helo_name(const SmtpOptions& options) {
  if (!options.helo_name.empty()) return options.helo_name;
  static const std::string name = full_name();
  return name.empty() ? address_towards(options.host, options.port) : name;
}

}  // namespace flexi::mailers::smtp
