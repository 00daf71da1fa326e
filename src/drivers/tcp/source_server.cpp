// SPDX-License-Identifier: Apache-2.0
#include "drivers/tcp/source_server.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "runtime/net/address.hpp"

namespace flexi::drivers::tcp {

namespace asio = boost::asio;
using core::Result;
using runtime::net::Tls;
using namespace std::chrono_literals;

void ListenOptions::describe(runtime::OptionVisitor& v) {
  v.field("certificate_file", tls.certificate_file, "With TLS: PEM file with the certificate chain");
  v.field("key_file", tls.key_file, "With TLS: PEM file with its key");
  v.field(
      "ca_file", tls.ca_file,
      "With TLS: PEM file with the authorities that must have signed a client's certificate; empty: clients need none");
  v.field("max_connections", max_connections, "Open connections; further ones wait", {.least = 1, .most = 50'000});
}

Result<ListenAddress> ListenAddress::of(const Endpoint& endpoint, std::uint16_t default_port, bool secure,
                                        ListenOptions options) {
  if (endpoint.hosts.size() != 1 || !endpoint.user.empty())
    return endpoint.wrong("needs one address to listen on, such as 127.0.0.1:" + std::to_string(default_port) +
                          ", or 0.0.0.0 for all");
  const auto local = runtime::net::parse_listen(endpoint.hosts.front(), default_port);
  if (!local) return endpoint.wrong(local.error().message);
  const auto& files = options.tls;
  if (!secure && !(files.certificate_file + files.key_file + files.ca_file).empty())
    return endpoint.wrong("options of TLS require the scheme " + endpoint.scheme + "s");
  if (secure && (files.certificate_file.empty() || files.key_file.empty()))
    return endpoint.wrong("TLS requires the options certificate_file and key_file");
  if (const auto problems = secure ? Tls::check(Tls::End::server, files) : runtime::Problems(); !problems.empty())
    return endpoint.wrong(problems.front().path + ": " + problems.front().message);
  return ListenAddress{endpoint.name, local.value(), secure, std::move(options)};
}

core::Error ListenAddress::cannot_listen(const boost::system::error_code& error) const {
  return core::unavailable(name + ": cannot listen there: " + error.message() +
                           (error == asio::error::access_denied ? " (choose a port above 1023)" : ""));
}

Result<std::string> ListenAddress::probe() const {
  asio::io_context context;
  asio::ip::tcp::acceptor acceptor(context);
  boost::system::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.bind(endpoint, error);
  if (error && error != asio::error::address_in_use) return cannot_listen(error);
  return std::string(error ? "the port is in use" : "");
}

bool accepts_any_sender(const Endpoint& endpoint) {
  const auto address = ListenAddress::of(endpoint, 1, false, {});  // only its host matters
  return address && !address.value().endpoint.address().is_loopback() && endpoint.option("ca_file").empty();
}

SourceServer::~SourceServer() {
  tasks_.cancel();
  for (auto& connection : connections_) connection.stream.close();
  for (context_.restart(); tasks_.running() > 0;) {
    context_.run_one_for(100ms);
    context_.restart();
  }
}

Result<void> SourceServer::listen(Serve serve, std::string protocol) {
  if (address_.secure) {
    FLEXI_TRY(tls_, Tls::make(Tls::End::server, address_.options.tls, {std::move(protocol)}, runtime::LogSink::none()));
  }
  boost::system::error_code error;
  acceptor_.open(address_.endpoint.protocol(), error);
  if (!error) acceptor_.set_option(asio::socket_base::reuse_address(true), error);
  if (!error) acceptor_.bind(address_.endpoint, error);
  if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (error) return address_.cannot_listen(error);
  serve_ = std::move(serve);
  tasks_.spawn(accept());
  return core::ok();
}

std::string sender_text(const asio::ip::address& address) {
  return address.is_v6() && address.to_v6().is_v4_mapped()
             ? asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string()
             : address.to_string();
}

asio::awaitable<void> SourceServer::accept() {
  asio::steady_timer pause(context_);
  for (;;) {
    boost::system::error_code error;
    if (std::ssize(connections_) < address_.options.max_connections) {
      asio::ip::tcp::endpoint peer;
      auto socket = co_await acceptor_.async_accept(peer, asio::redirect_error(asio::use_awaitable, error));
      if (error == asio::error::operation_aborted) co_return;
      if (!error) {
        socket.set_option(asio::socket_base::keep_alive(true), error);
        socket.set_option(asio::ip::tcp::no_delay(true), error);
        tasks_.spawn(serve(connections_.insert(connections_.end(),
                                               Connection{.stream = runtime::net::Stream(std::move(socket)),
                                                          .sender = sender_text(peer.address())})));
        continue;
      }
    }
    diagnostics_.report("connections-wait"_code, error ? "connections cannot be accepted: " + error.message()
                                                       : "max_connections is reached, and further connections wait");
    pause.expires_after(50ms);
    co_await pause.async_wait(asio::use_awaitable);
  }
}

asio::awaitable<void> SourceServer::serve(std::list<Connection>::iterator connection) {
  const std::shared_ptr<void> erase(nullptr, [this, connection](void*) { connections_.erase(connection); });
  if (tls_) {
    connection->deadline = Clock::now() + 10s;
    if (const auto failure = co_await connection->stream.accept(tls_); !failure.empty())
      co_return diagnostics_.report("tls-handshake-failed"_code, "a TLS handshake has failed: " + failure);
    connection->deadline = Clock::time_point::max();
  }
  co_await serve_(*connection);
}

bool SourceServer::run(std::chrono::milliseconds timeout) {
  constexpr int kMaxHandlers = 256;
  if (context_.stopped()) context_.restart();
  const bool has_worked = context_.poll_one() > 0 || (timeout.count() > 0 && context_.run_one_for(timeout) > 0);
  for (int count = 0; has_worked && count < kMaxHandlers && context_.poll_one() > 0;) ++count;
  if (const auto now = Clock::now(); now > swept_at_ + 1s) {
    swept_at_ = now;
    for (auto& connection : connections_)
      if (now > connection.deadline) connection.stream.close();
  }
  return has_worked;
}

}  // namespace flexi::drivers::tcp
