// SPDX-License-Identifier: Apache-2.0
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "connectors/otlp/exchange.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::otlp {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using drivers::tcp::SourceServer;

namespace {

class Http1Connection {
 public:
  Http1Connection(Exchanges& exchanges, SourceServer::Connection& connection, std::string input)
      : exchanges_(exchanges), connection_(connection), input_(std::move(input)) {}

  /// @return whether another request may follow
  asio::awaitable<bool> serve_request() {
    connection_.deadline = SourceServer::Clock::now() + kIdleTimeout;
    Parser parser;
    parser.body_limit(exchanges_.max_body_bytes());
    auto error = co_await read(parser, &Parser::is_header_done);
    if (error && error != http::error::body_limit) co_return false;
    Request request{std::string(parser.get().method_string())};
    request.set_header(":path", parser.get().target());
    for (const auto& field : parser.get())
      request.set_header(runtime::in_lower_case(field.name_string()), field.value());
    if (!error && !exchanges_.check_head(request)) {
      if (parser.get().count(http::field::expect) > 0) co_await write("HTTP/1.1 100 Continue\r\n\r\n");
      error = co_await read(parser, &Parser::is_done);
      if (error && error != http::error::body_limit) co_return false;
    }
    request.is_too_large = bool(error);
    request.body = std::move(parser.get().body());
    const auto answer = co_await exchanges_.handle(request, connection_.sender);
    const bool stays_open = parser.is_done() && parser.keep_alive();
    co_return co_await write(response_of(answer, request, stays_open)) && stays_open;
  }

  /// Closing with unread input would reset the connection before the client has read the answer.
  asio::awaitable<void> linger() {
    connection_.deadline = SourceServer::Clock::now() + std::chrono::seconds(2);
    co_await connection_.stream.shutdown();
    input_.resize(kReadBytes);
    for (boost::system::error_code error; !error;) co_await connection_.stream.read_some(asio::buffer(input_), error);
  }

 private:
  using Parser = http::request_parser<http::string_body>;
  static constexpr std::size_t kReadBytes = 64 << 10;

  asio::awaitable<boost::system::error_code> read(Parser& parser, bool (Parser::*is_complete)() const) {
    boost::system::error_code error;
    while (!error && !(parser.*is_complete)()) {
      if (!input_.empty()) input_.erase(0, parser.put(asio::buffer(input_), error));
      if ((error != http::error::need_more && (error || !input_.empty())) || (parser.*is_complete)()) continue;
      const auto held = input_.size();
      if (held > kReadBytes) co_return http::error::header_limit;
      input_.resize(held + kReadBytes);
      error.clear();
      const auto size = co_await connection_.stream.read_some(asio::buffer(input_) + held, error);
      input_.resize(held + size);
    }
    co_return error;
  }

  asio::awaitable<bool> write(std::string bytes) {
    boost::system::error_code error;
    co_await connection_.stream.write(asio::buffer(bytes), error);
    co_return !error;
  }

  static std::string response_of(const Answer& answer, const Request& request, bool stays_open) {
    const auto [body, type] = answer.body_for(request);
    auto text = "HTTP/1.1 " + std::to_string(answer.status) + " " +
                std::string(http::obsolete_reason(http::int_to_status(static_cast<unsigned>(answer.status))));
    text.append("\r\nContent-Type: ").append(type).append("\r\nContent-Length: ").append(std::to_string(body.size()));
    text.append(answer.status == 503 ? "\r\nRetry-After: 1" : "").append(stays_open ? "" : "\r\nConnection: close");
    return text.append("\r\n\r\n").append(request.method == "HEAD" ? "" : body);
  }

  Exchanges& exchanges_;
  SourceServer::Connection& connection_;
  std::string input_;
};

}  // namespace

asio::awaitable<void> serve_http1(Exchanges& exchanges, SourceServer::Connection& connection, std::string input) {
  Http1Connection http1(exchanges, connection, std::move(input));
  while (co_await http1.serve_request()) continue;
  co_await http1.linger();
}

}  // namespace flexi::connectors::otlp
