// SPDX-License-Identifier: Apache-2.0
#include "transports/http/received_request.hpp"

#include <algorithm>
#include <boost/beast/core/string.hpp>

#include "core/bytes.hpp"
#include "runtime/net/origin_names.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"

namespace flexi::transports::http {

namespace {

/// Source: RFC 9110 section 7.6.1. The message itself has its encoding.
constexpr std::string_view kUnforwardedHeaders[] = {
    "connection", "content-encoding", "content-length",    "expect",  "host",           "keep-alive",
    "te",         "trailer",          "transfer-encoding", "upgrade", "accept-encoding"};

/// Some servers decode twice, take a backslash for a slash, or ignore what follows a semicolon.
bool may_leave_base_path(std::string_view path) {
  auto decoded = runtime::percent_decode(runtime::percent_decode(path)) + "/";
  std::ranges::replace_if(
      decoded, [](unsigned char c) { return c <= ' ' || c == '\\' || c == ';' || c == '?' || c == '#'; }, '/');
  return path.starts_with("//") || decoded.contains("/../");
}

}  // namespace

std::string ReceivedRequest::encode() const {
  std::string bytes;
  for (const auto* part : {&method, &path, &query}) core::append_sized(bytes, *part);
  for (const auto& [name, value] : headers) {
    core::append_sized(bytes, name);
    core::append_sized(bytes, value);
  }
  return bytes;
}

ReceivedRequest ReceivedRequest::decode(std::string_view bytes) {
  core::ByteReader reader(bytes);
  ReceivedRequest request;
  for (auto* part : {&request.method, &request.path, &request.query}) *part = reader.sized();
  for (auto name = reader.sized(); !reader.failed(); name = reader.sized())
    request.headers.emplace_back(name, reader.sized());
  return request;
}

std::string_view ReceivedRequest::header(std::string_view name) const {
  for (const auto& [own, value] : headers)
    if (boost::beast::iequals(own, name)) return value;
  return {};
}

std::optional<std::string> ReceivedRequest::joined_header(std::string_view name) const {
  std::optional<std::string> joined;
  for (const auto& [own, value] : headers)
    if (boost::beast::iequals(own, name)) joined = joined ? *joined + ", " + value : value;
  return joined;
}

std::string ReceivedRequest::target_below(std::string_view configured) const {
  std::string target(configured.substr(0, configured.find('?')));
  const auto own_query = configured.substr(target.size());
  if (!path.empty() && target.ends_with('/')) target.pop_back();
  target.append(path).append(own_query);
  if (own_query.empty()) return query.empty() ? target : target + "?" + query;
  // The sender cannot replace a configured field.
  for (std::string_view rest = query; const auto field = runtime::take_parameter(rest);)
    if (!runtime::find_parameter(configured, runtime::form_decode(field->name))) target.append("&").append(field->text);
  return target;
}

core::Result<ReceivedRequest> ReceivedRequest::for_forwarding() const {
  if (may_leave_base_path(path))
    return core::invalid_argument("the path must not have the segment .., or start with //");
  const auto hop_names = runtime::parse_list(runtime::in_lower_case(joined_header("Connection").value_or("")));
  auto forwarded = *this;
  std::erase_if(forwarded.headers, [&hop_names](const auto& header) {
    const auto name = runtime::in_lower_case(header.first);
    return name.starts_with("proxy-") || name.starts_with("x-flexi-") ||
           std::ranges::count(kUnforwardedHeaders, name) > 0 || std::ranges::count(hop_names, name) > 0;
  });
  return forwarded;
}

void ReceivedRequest::remove_credentials(std::string_view signature_header) {
  namespace net = runtime::net;
  std::erase_if(headers, [signature_header](const auto& header) {
    const auto name = runtime::in_lower_case(header.first);
    const bool is_signature = name.contains("-signature") || boost::beast::iequals(name, signature_header);
    return !is_signature && net::is_credential_origin(std::string(net::kHeaderOrigin) + name);
  });
  std::string kept;
  for (std::string_view rest = query; const auto field = runtime::take_parameter(rest);)
    if (!net::is_credential_origin(std::string(net::kQueryOrigin) + runtime::form_decode(field->name)))
      kept.append(kept.empty() ? "" : "&").append(field->text);
  query = std::move(kept);
}

}  // namespace flexi::transports::http
