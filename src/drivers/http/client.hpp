// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/result.hpp"
#include "runtime/net/tls.hpp"

namespace flexi::drivers::http {

using Headers = std::vector<std::pair<std::string, std::string>>;

struct ClientOptions {
  runtime::net::TlsFiles tls{};  ///< EndpointTls::files
  /// How long a request may go without sending or receiving a byte, connecting included. A transfer that progresses has
  /// no limit.
  std::chrono::milliseconds idle_timeout{5000};
  /// Checks each IP address before it is dialled. Null: all are allowed.
  std::function<core::Result<void>(const std::string& ip)> check_address{};
};

/// A request body that is not in memory.
struct BodyReader {
  std::uint64_t size = 0;
  /// Fills the start of `buffer`, like pread(); an offset may be asked for again.
  /// @return at least 1
  std::function<core::Result<std::size_t>(std::uint64_t offset, std::span<char> buffer)> read{};
};

struct Request {
  std::string method = "GET";
  std::string url{};  ///< without a login; path and query are sent byte for byte, so they must be percent-encoded
  /// Sent as given. Only Content-Length is added and, unless they are given, Host and User-Agent.
  Headers headers{};
  std::string_view body{};                    ///< valid until the response is read
  BodyReader body_reader{};                   ///< replaces `body` if `read` is set
  std::size_t max_response_bytes = 16 << 20;  ///< of Response::body, after decompression
  bool decompress = false;                    ///< sends Accept-Encoding and decodes the body; for send() only
  std::function<bool()> cancelled{};          ///< asked at least ten times a second
};

struct Response {
  int status = 0;
  Headers headers{};  ///< names in lower case; repeated lines are joined by ", "
  std::string body{};

  bool ok() const { return status / 100 == 2; }
  /// @param name in lower case.
  /// @return empty if it is absent
  std::string_view header(std::string_view name) const;
  /// At most 24 hours. Source: RFC 9110 section 10.2.3
  std::optional<std::chrono::milliseconds> retry_after() const;
  /// The usual error for this status, with `status` and `retry_after` set: "the server answered 403: <reason>".
  /// @param reason empty: the start of the body
  core::Error error(std::string_view reason = {}) const;
};

/// A blocking HTTP/1.1 client with keep-alive. It follows no redirects and uses no proxy. A request is repeated only if
/// a kept connection turns out to be closed before any of the response arrives; the server may then see it twice.
///
/// Any status is a Response. Errors never contain the path or the query, and `sent` says whether the server may have
/// got the request: unavailable (connection, certificate), deadline_exceeded, cancelled, invalid_argument (malformed
/// request, oversized response).
///
/// Lifetime/threads: any thread, one at a time. The first request loads libcurl
class Client {
 public:
  explicit Client(ClientOptions options = {});
  ~Client();

  /// Reads the whole response.
  core::Result<Response> send(Request request);
  /// Leaves the body of a 2xx response to read(), without a size limit; any other is read whole. The next request
  /// abandons what is unread.
  core::Result<Response> open(Request request);
  /// The next part of that body, valid until the next call. Time between calls is not idle time.
  /// @return empty at the end; an Error if the body is truncated
  core::Result<std::string_view> read();

 private:
  class Transfer;
  Transfer& transfer();

  const ClientOptions options_;
  std::unique_ptr<Transfer> transfer_;
};

/// "Basic …". Source: RFC 7617
std::string basic_authorization(const std::string& user, const std::string& password);

}  // namespace flexi::drivers::http
