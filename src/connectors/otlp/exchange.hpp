// SPDX-License-Identifier: Apache-2.0
#pragma once

// One export request and its answer, whichever version of HTTP carries it.
// Invariant: success is answered only after all its records are committed.

#include <boost/asio/steady_timer.hpp>

#include "core/source.hpp"
#include "drivers/tcp/source_server.hpp"

namespace flexi::connectors::otlp {

inline constexpr std::chrono::seconds kIdleTimeout{120};

struct Request {
  std::string method{}, path{}, content_type{}, encoding{}, authorization{};
  std::string body{};
  bool is_too_large = false;

  /// @param name in lower case
  void set_header(std::string_view name, std::string_view value);
  bool is_grpc() const { return content_type.starts_with("application/grpc"); }
};

struct Answer {
  int status = 200;  ///< HTTP's
  std::string message{};

  /// The body that a request of this content type expects, and its type.
  std::pair<std::string, std::string_view> body_for(const Request& request) const;
};

struct ExchangeOptions {
  std::string token{}, format = "json";
  std::int64_t max_body_bytes = 8 << 20;
};

/// Lifetime/threads: the source's thread; the arguments of the constructor outlive it
class Exchanges {
 public:
  Exchanges(const ExchangeOptions& options, core::Intake& intake) : options_(options), intake_(intake) {}

  std::size_t max_body_bytes() const { return static_cast<std::size_t>(options_.max_body_bytes); }
  /// What can be refused before the body is read.
  std::optional<Answer> check_head(const Request& request) const;
  boost::asio::awaitable<Answer> handle(Request& request, std::string_view sender);
  /// Waits briefly for the commits that requests wait for, and wakes them.
  /// @return whether any request was waiting
  bool await_commits();

 private:
  core::Result<std::string> decoded_body(Request& request) const;
  /// Until the commits have advanced, or a moment has passed.
  boost::asio::awaitable<void> pause();

  const ExchangeOptions& options_;
  core::Intake& intake_;
  std::uint64_t added_ = 0, seen_committed_ = 0;
  std::list<boost::asio::steady_timer> waiting_;
};

/// These serve one connection.
/// @param input what has been read from it
boost::asio::awaitable<void> serve_http1(Exchanges& exchanges, drivers::tcp::SourceServer::Connection& connection,
                                         std::string input);
boost::asio::awaitable<void> serve_http2(Exchanges& exchanges, drivers::tcp::SourceServer::Connection& connection,
                                         std::string input);

}  // namespace flexi::connectors::otlp
