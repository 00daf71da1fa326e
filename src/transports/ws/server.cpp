// SPDX-License-Identifier: Apache-2.0
#include "transports/ws/server_connection.hpp"
#include "transports/ws/ws.hpp"

namespace flexi::transports::ws {

namespace {

constexpr std::uint16_t kDefaultPort = 80;

class ServerShard final : public runtime::net::ListenerShard {
 public:
  ServerShard(Place place, std::shared_ptr<ServerShared> shared)
      : ListenerShard(std::move(place)), shared_(std::move(shared)) {}

 private:
  boost::asio::awaitable<void> serve(runtime::net::Stream stream, boost::asio::cancellation_signal&) override {
    const auto connection = std::make_shared<ServerConnection>(*this, *shared_, std::move(stream));
    co_await run(*connection);
  }

  const std::shared_ptr<ServerShared> shared_;
};

}  // namespace

core::Result<std::unique_ptr<core::Server>> serve(WsServerOptions options, Ingress ingress,
                                                  std::shared_ptr<const runtime::net::Tls> tls) {
  const auto& process = ingress.process;
  auto counter = [&process](const char* outcome) {
    return process.metrics.counter("flexi_ws_calls_total", "Calls over WebSockets answered, by outcome",
                                   {{"outcome", outcome}});
  };
  const std::shared_ptr<ServerShared> shared(new ServerShared{
      .options = options,
      .house = house_of(ingress, kVia, options.default_timeout, options.max_timeout),
      .handlers = {ingress.broker, ingress.services, ingress.added},
      .log = process.log,
      .answered = counter("ok"),
      .failed = counter("error")});
  const auto make = [&shared](runtime::net::ListenerShard::Place place) {
    return std::make_unique<ServerShard>(std::move(place), shared);
  };
  return runtime::net::open_listener({.listen = options.listen,
                                      .default_port = kDefaultPort,
                                      .scheme = "ws",
                                      .title = "WebSocket",
                                      .max_connections = options.max_connections,
                                      .tls = std::move(tls)},
                                     process.shards, process.log, process.metrics, make);
}

}  // namespace flexi::transports::ws
