// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/dial.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace flexi::runtime::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using namespace asio::experimental::awaitable_operators;

core::Result<Trust> trust_in(const Authority& peer, bool secure, Trust given) {
  if (secure && !given.tls)
    return core::invalid_argument("calls to " + to_authority(peer) + " over TLS require trusted authorities");
  if (!secure) given.tls = nullptr;
  if (given.name.empty()) given.name = peer.host.substr(0, peer.host.find(','));
  return given;
}

core::awaitable<core::Result<Stream>> dial(asio::any_io_executor executor, tcp::endpoint endpoint, Dialling how) {
  const auto failed = [&](const std::string& why) {
    return core::unavailable("the service can't be reached", to_authority(endpoint) + ": " + why);
  };
  tcp::socket socket(executor);
  asio::steady_timer timer(executor, how.connect_timeout);
  {
    auto connecting = socket.async_connect(endpoint, asio::as_tuple(asio::use_awaitable));
    auto waiting = timer.async_wait(asio::as_tuple(asio::use_awaitable));
    const auto first = co_await (std::move(connecting) || std::move(waiting));
    const error_code ec = first.index() == 0 ? std::get<0>(std::get<0>(first)) : error_code(asio::error::timed_out);
    if (ec == asio::error::operation_aborted) co_return core::cancelled("the request was cancelled");
    if (ec) co_return failed(ec.message());
  }
  Stream stream(std::move(socket));
  if (!how.trust.tls) co_return std::move(stream);
  timer.expires_after(how.handshake_timeout);
  auto greeting = stream.connect(how.trust.tls, how.trust.name);
  auto waiting = timer.async_wait(asio::as_tuple(asio::use_awaitable));
  const auto first = co_await (std::move(greeting) || std::move(waiting));
  const auto why = first.index() == 0 ? std::get<0>(first) : std::string("no answer in time");
  if (!why.empty()) co_return failed("TLS: " + why);
  co_return std::move(stream);
}

}  // namespace flexi::runtime::net
