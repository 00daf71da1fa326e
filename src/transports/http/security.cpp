// SPDX-License-Identifier: Apache-2.0
#include "transports/http/security.hpp"

#include <boost/beast/core/string.hpp>

#include "runtime/net/address.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::transports::http {

namespace {

constexpr std::string_view kExposed =
    "Link, X-Flexi-Id, X-Flexi-Way, X-Flexi-Duplicate, X-Flexi-Ignored, X-Flexi-Remarks, X-Flexi-Error, X-Flexi-Sent, X-Flexi-Token, Retry-After";
constexpr std::string_view kAllowedHeaders =
    "Accept, Content-Type, Authorization, X-CSRF-Token, Idempotency-Key, X-Flexi-Via, X-Flexi-Ack, X-Flexi-Timeout-Ms, X-Flexi-Deliver-At, traceparent";

bool same_text(std::string_view a, std::string_view b) { return boost::beast::iequals(a, b); }

bool is_loopback_name(std::string_view host) {
  if (same_text(host, "localhost")) return true;
  boost::system::error_code ec;
  const auto address = boost::asio::ip::make_address(std::string(host), ec);
  return !ec && runtime::net::is_loopback(address);
}

std::string_view authority_of(std::string_view origin) {
  const auto parts = runtime::split_url(origin);
  return parts.target.empty() ? parts.authority : std::string_view();
}

/// A page of another site that embeds or fetches without Origin; following a link is fine.
bool is_embedded_by_another_site(const Asker& asker) {
  return asker.origin.empty() && same_text(asker.fetch_site, "cross-site") && !same_text(asker.fetch_mode, "navigate");
}

/// Source: RFC 6761 section 6.3
bool is_loopback_origin(std::string_view origin) {
  const auto host = runtime::split_host_port(authority_of(origin)).host;
  return is_web_origin(origin) && (is_loopback_name(host) || host.ends_with(".localhost"));
}

bool is_direct(const Asker& asker) { return !asker.forwarded && runtime::net::is_loopback(asker.peer); }

bool is_own_name(const AdminRules& rules, std::string_view host) {
  return host.empty() || is_loopback_name(host) || same_text(host, rules.own_host);
}

}  // namespace

bool is_web_origin(std::string_view origin) {
  return (origin.starts_with("http://") && origin.size() > 7) || (origin.starts_with("https://") && origin.size() > 8);
}

bool may_administer_from(const AdminRules& rules, std::string_view origin, std::string_view host) {
  if (is_web_origin(origin) && !host.empty() && same_text(authority_of(origin), host)) return true;
  for (auto& allowed : rules.allowed_origins)
    if (same_text(allowed, origin)) return true;
  return false;
}

core::Result<From> judge(const AdminRules& rules, const House& house, const Asker& asker) {
  if (!asker.origin.empty() && !may_administer_from(rules, asker.origin, asker.host))
    return core::permission_denied("administration is not open to the origin " + std::string(asker.origin));
  if (is_embedded_by_another_site(asker)) return core::permission_denied("administration is not open to other sites");
  if (!is_direct(asker)) return From::elsewhere;
  const auto host = runtime::split_host_port(asker.host).host;
  if (is_own_name(rules, host)) return From::here;
  if (house.token_always || bearer_of(asker.authorization).data()) return From::elsewhere;  // the token decides
  const auto reason = "administration is not open under the name " + std::string(host.substr(0, 253)) + " (Host header): on this machine use localhost or 127.0.0.1, or ";
  if (house.admin_token.empty()) return core::permission_denied(reason + "set FLEXI_ADMIN_TOKEN_FILE on the server and give the token");
  return core::unauthenticated(reason + "give " + std::string(kNames.token));
}

From judge_call(const AdminRules& rules, const Asker& asker) {
  if (!is_direct(asker) || !is_own_name(rules, runtime::split_host_port(asker.host).host)) return From::elsewhere;
  if (is_embedded_by_another_site(asker)) return From::elsewhere;
  const bool is_foreign = !asker.origin.empty() && !is_loopback_origin(asker.origin) && !may_administer_from(rules, asker.origin, asker.host);
  return is_foreign ? From::elsewhere : From::here;
}

std::string cors_headers(const AdminRules& rules, Target target, const Head& head) {
  if (head.origin.empty() || !(is_open_to_pages(target) ? is_web_origin(head.origin) : may_administer_from(rules, head.origin, head.host))) return {};
  std::string lines;
  lines.append("Access-Control-Allow-Origin: ").append(head.origin).append("\r\nAccess-Control-Allow-Credentials: true\r\n");
  lines.append("Access-Control-Expose-Headers: ").append(kExposed).append("\r\nVary: Origin\r\n");
  return lines;
}

Answer options_answer(const AdminRules& rules, const Head& head, std::string_view allowed) {
  if (allowed.empty()) return refusal(404, "there is nothing at this path");
  Answer answer;
  answer.status = 204;
  answer.no_content = true;
  answer.header("Allow", allowed);
  const auto* route = find_route(method_from(head.preflight_method), head.path).route;
  if (!route) route = any_route(head.path);
  const auto cors = cors_headers(rules, route ? route->target : Target::administer, head);
  if (cors.empty()) return answer;
  answer.headers += cors;
  answer.header("Access-Control-Allow-Methods", "GET, POST, PUT, DELETE, OPTIONS");
  answer.header("Access-Control-Allow-Headers", kAllowedHeaders);
  answer.header("Access-Control-Max-Age", "300");
  return answer;
}

}  // namespace flexi::transports::http
