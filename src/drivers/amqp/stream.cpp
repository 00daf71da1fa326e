// SPDX-License-Identifier: Apache-2.0
#include "drivers/amqp/stream.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "runtime/net/dial.hpp"

namespace flexi::drivers::amqp {

namespace asio = boost::asio;
namespace net = runtime::net;

core::awaitable<core::Result<net::Stream>> connect(Endpoint endpoint, const AmqpOptions& options) {
  co_await asio::this_coro::throw_if_cancelled(false);
  const auto executor = co_await asio::this_coro::executor;
  const auto failed = [&](const std::string& why) { return core::unavailable(endpoint.tls ? "RabbitMQ can't be reached over TLS" : "RabbitMQ can't be reached", why); };
  net::Dialling how{.connect_timeout = options.connect_timeout, .handshake_timeout = options.handshake_timeout, .trust = {.name = endpoint.host}};
  if (endpoint.tls) {
    const net::TlsFiles files{options.tls_certificate_file, options.tls_key_file, options.tls_ca_file, options.tls_verify};
    auto tls = net::Tls::make(net::Tls::End::client, files, {}, runtime::LogSink::none());
    if (!tls) co_return failed(tls.error().message);
    how.trust.tls = std::move(tls).value();
  }
  asio::ip::tcp::resolver resolver(executor);
  boost::system::error_code ec;
  auto found = co_await resolver.async_resolve(endpoint.host, std::to_string(endpoint.port), asio::redirect_error(asio::use_awaitable, ec));
  if (ec) co_return failed("no address for " + endpoint.host + ": " + ec.message());
  core::Error last = failed("no address for " + endpoint.host);
  for (auto& address : found) {
    auto stream = co_await net::dial(executor, address.endpoint(), how);
    if (stream || stream.error().kind == core::ErrorKind::cancelled) co_return stream;
    last = failed(endpoint.authority() + ": " + stream.error().detail);
  }
  co_return last;
}

}  // namespace flexi::drivers::amqp
