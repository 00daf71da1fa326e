// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <charconv>
#include <optional>

#include "mailers/smtp/smtp_mailer.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::mailers::smtp {

using namespace std::chrono_literals;

namespace {

/// Host names and addresses; nothing that could change what the URL around it means.
bool is_host(const std::string& text) {
  const bool one_colon = text.find(':') != std::string::npos && text.find(':') == text.rfind(':');  // neither a name nor an address of IPv6
  return text.size() <= 253 && !one_colon && std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '.' || c == ':' || c == '_';
  });
}

/// "smtp.example.com:587" and "[::1]:587" as people write them: the port goes where it belongs. Several colons are an address of IPv6.
std::optional<std::int64_t> take_port(std::string& host) {
  const auto digits = runtime::split_host_port(host).port;
  if (!digits) return std::nullopt;
  const auto name = host.substr(0, host.size() - digits->size() - 1);
  if (name.starts_with('[') ? !name.ends_with(']') : name.find(':') != name.npos) return std::nullopt;
  std::int64_t port = 0;
  if (const auto read = std::from_chars(digits->begin(), digits->end(), port); read.ec != std::errc() || read.ptr != digits->end()) return std::nullopt;
  host = name;
  return port;
}

bool has_control(const std::string& text) {
  return std::any_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20; });
}

bool is_on_this_machine(const std::string& host) {
  boost::system::error_code invalid;
  const auto address = boost::asio::ip::make_address(host, invalid);
  return invalid ? host == "localhost" : address.is_loopback();
}

}  // namespace

std::string_view SmtpOptions::effective_encryption() const {
  constexpr std::int64_t kImplicitTlsPort = 465;
  if (!encryption.empty()) return encryption;
  if (password.empty() || is_on_this_machine(host)) return "none";
  return port == kImplicitTlsPort ? "ssl" : "tls";
}

void SmtpOptions::describe(runtime::OptionVisitor& v) {
  v.field("host", host, "SMTP server that mails are sent to, e.g. smtp.example.com or smtp.example.com:587; empty: none", {.also_env = "MAIL_HOST", .audience = runtime::kEveryday});
  const auto with_port = host;
  const auto own_port = take_port(host);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (own_port) port = *own_port;
  v.field("port", port, "Its port: 587 for submission, 465 with ssl, 25 between servers, 1025 for a mail catcher", {.also_env = "MAIL_PORT", .least = 1, .most = 65'535, .audience = runtime::kEveryday});
  if (own_port && port != *own_port) host = with_port;  // two ports: validate() says so
  v.field("username", username, "Login name; empty: no login", {.also_env = "MAIL_USERNAME", .audience = runtime::kEveryday});
  v.field("password", password, "Password of the login", {.secret = true, .also_env = "MAIL_PASSWORD", .audience = runtime::kEveryday});
  v.field("encryption", encryption, "ssl is TLS from the start; tls is STARTTLS, and a server without it is refused. Empty: none, unless a password would leave this machine; then tls, or ssl for port 465", {.also_env = "MAIL_ENCRYPTION", .one_of = "none, ssl, tls", .audience = runtime::kEveryday});
  v.field("ca_file", ca_file, "PEM file with the authorities that may sign the server's certificate; empty: the system's");
  v.field("helo_name", helo_name, "Name in EHLO; empty: the machine's full name, or else its address", {.also_env = "MAIL_HELO"});
  v.field("connect_timeout", connect_timeout, "Time to connect, including the DNS lookup and TLS", {.least = 10ms});
  v.field("timeout", timeout, "Time for one whole mail; 0: 5 minutes for each reply, and 10 for the reply to the message", {.least = 10ms, .or_zero = true});
  v.field("deferred_retry", deferred_retry, "Minimum delay before a deferred mail (4xx) is retried", {.least = 1ms, .most = 24h});
  v.field("deferred_for", deferred_for, "How long a deferred mail or recipient (4xx) is retried",
          {.least = {deferred_retry, "deferred_retry"}, .most = 30 * 24h});
  v.field("connections", connections, "Mails that are sent at once, each over a persistent connection", {.least = 1, .most = 64});
  v.field("queue_limit", queue_limit, "Mails that may wait for a connection; one more is refused with 429", {.least = 1, .most = 100'000});
}

runtime::Problems SmtpOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (auto name = host; take_port(name)) problems.push_back({"host", "has a different port than smtp.port (MAIL_PORT), " + std::to_string(port) + ": set only one"});
  else if (!is_host(host)) problems.push_back({"host", "must be a host name or an address"});
  if (username.empty() && !password.empty()) problems.push_back({"username", "must be set if password is set"});
  if (has_control(username)) problems.push_back({"username", "must not contain control characters"});
  if (has_control(password)) problems.push_back({"password", "must not contain control characters"});
  const bool literal = helo_name.starts_with('[') && helo_name.ends_with(']');
  if (!is_host(literal ? helo_name.substr(1, helo_name.size() - 2) : helo_name))
    problems.push_back({"helo_name", "must be a host name, or an address in brackets"});
  return problems;
}

}  // namespace flexi::mailers::smtp
