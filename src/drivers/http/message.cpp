// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cctype>
#include <charconv>
#include <ctime>

#include "core/stored_reason.hpp"
#include "drivers/http/client.hpp"
#include "drivers/http/libcurl.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::drivers::http {

namespace {

core::ErrorKind kind_of(int status) {
  if (status == 401) return core::ErrorKind::unauthenticated;
  if (status == 403) return core::ErrorKind::permission_denied;
  if (status == 404 || status == 410) return core::ErrorKind::not_found;
  if (status == 409 || status == 412) return core::ErrorKind::conflict;
  if (status == 429) return core::ErrorKind::overloaded;
  return status == 408 || status >= 500 ? core::ErrorKind::unavailable : core::ErrorKind::invalid_argument;
}

/// The start of a body, as one line of ASCII.
std::string excerpt_of(std::string_view body) {
  constexpr std::size_t kMaxBytes = 300;
  std::string line;
  for (const unsigned char c : body.substr(0, kMaxBytes))
    if (c > ' ') line += c < 0x7f ? static_cast<char>(c) : '?';
    else if (!line.empty() && line.back() != ' ') line += ' ';
  if (line.ends_with(' ')) line.pop_back();
  return body.size() > kMaxBytes ? line + "…" : line;
}

}  // namespace

std::string_view Response::header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &Headers::value_type::first);
  return found == headers.end() ? std::string_view() : found->second;
}

std::optional<std::chrono::milliseconds> Response::retry_after() const {
  constexpr std::int64_t kMaxSeconds = 86'400;
  const std::string text(header("retry-after"));
  if (text.empty()) return std::nullopt;
  auto seconds = kMaxSeconds;
  if (text.find_first_not_of("0123456789") == text.npos) {
    std::from_chars(text.data(), text.data() + text.size(), seconds);
  } else {
    const auto then = curl_getdate(text.c_str(), nullptr);
    const auto server_now = curl_getdate(std::string(header("date")).c_str(), nullptr);
    if (then < 0) return std::nullopt;
    seconds = then - (server_now < 0 ? std::time(nullptr) : server_now);
  }
  return std::chrono::seconds(std::clamp<std::int64_t>(seconds, 0, kMaxSeconds));
}

core::Error Response::error(std::string_view reason) const {
  const auto text = reason.empty() ? excerpt_of(body) : std::string(reason);
  return {.kind = kind_of(status),
          .message = core::describe_status("the server", status) + (text.empty() ? "" : ": " + text),
          .detail = {},
          .retry_after = retry_after(),
          .sent = status >= 500 ? core::Sent::maybe : core::Sent::no,
          .declined = status == 429 || status == 503,
          .status = status};
}

std::string basic_authorization(const std::string& user, const std::string& password) {
  return "Basic " + runtime::base64_encode(user + ":" + password);
}

}  // namespace flexi::drivers::http
