// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/listener.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "runtime/net/address.hpp"
#include "runtime/net/listen.hpp"

namespace flexi::runtime::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {
constexpr unsigned kMaxRefusing = 64;  // connections that are told why they are refused; any more are just closed
}

ListenerShared::ListenerShared(ListenerOptions given, LogSink& l, Metrics& metrics)
    : options(std::move(given)), log(l), name(options.scheme),
      refused(metrics.counter("flexi_" + name + "_refused_connections_total", "Connections over the limit")),
      open(metrics.gauge("flexi_" + name + "_connections", "Open " + options.title + " connections")) {}

/// The beginning of a connection under TLS.
class ListenerShard::Handshake final : public Connection {
 public:
  Handshake(ListenerShard& shard, Stream& stream)
      : shard_(shard), stream_(stream), until_(Clock::now() + shard.shared_->options.handshake_timeout) {}
  asio::awaitable<void> run() override { why_ = co_await stream_.accept(shard_.shared_->options.tls); }
  void tick(Clock::time_point now) override {
    if (now >= std::min(until_, shard_.stop_at())) stream_.cancel();
  }
  const std::string& why() const { return why_; }

 private:
  ListenerShard& shard_;
  Stream& stream_;
  const Clock::time_point until_;
  std::string why_ = "it failed";
};

ListenerShard::ListenerShard(Place place)
    : shared_(std::move(place.shared)), scope_(place.executor, shared_->name + " connection", shared_->log),
      accept_scope_(place.executor, shared_->name + " acceptor", shared_->log),
      own_scope_(place.executor, shared_->name + " server", shared_->log), acceptor_(std::move(place.acceptor)),
      ticker_(place.executor) {}

void ListenerShard::start() {
  now_ = Clock::now();
  tick();
  accept_scope_.spawn(accept());
  own_scope_.spawn(watch());
}

bool ListenerShard::has_room() {
  if (shared_->connections.load(std::memory_order_relaxed) < shared_->options.max_connections) return true;
  const auto now = Clock::now();
  const auto silent =
      std::ranges::find_if(connections_, [now](auto* connection) { return connection->can_be_spared(now); });
  if (silent == connections_.end()) return false;
  (*silent)->end();
  return true;
}

asio::awaitable<void> ListenerShard::accept() {
  asio::steady_timer pause(executor());
  while (acceptor_.is_open()) {
    error_code ec;
    auto socket = co_await acceptor_.async_accept(asio::redirect_error(asio::use_awaitable, ec));
    // Who was accepted in the moment of closing is served: the client knows of nothing else, and would see a reset.
    if (ec == asio::error::operation_aborted) break;
    if (ec) {
      // Out of file descriptors, most likely: the next accept would fail at once, too.
      shared_->log.warning("can't accept connections", {{"error", ec.message()}});
      pause.expires_after(std::chrono::milliseconds(50));
      co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, ec));
      continue;
    }
    if (!has_room()) {
      shared_->refused.add();
      // Under TLS that would cost the handshake which there is no room for.
      if (refusing_ < kMaxRefusing && !shared_->options.tls)
        scope_.spawn(refuse(std::move(socket), refusal(Refusal::too_many_connections)));
      continue;
    }
    scope_.spawn_cancellable([&](asio::cancellation_signal& signal) { return attend(std::move(socket), &signal); });
  }
}

asio::awaitable<void> ListenerShard::attend(tcp::socket socket, asio::cancellation_signal* signal) {
  if (connections_.empty()) {
    now_ = Clock::now();  // it stands still while there is nothing to watch
    tick();
    ticker_.cancel();
  }
  shared_->connections.fetch_add(1, std::memory_order_relaxed);
  shared_->open.add(1);
  Stream stream(std::move(socket));
  std::string why;
  if (shared_->options.tls) {
    Handshake handshake(*this, stream);
    co_await run(handshake);
    why = handshake.why();
  }
  if (why.empty()) {
    co_await serve(std::move(stream), *signal);
  } else {
    error_code ignored;
    shared_->log.debug("TLS handshake failed", {{"listener", shared_->name},
                                                {"peer", to_authority(stream.socket().remote_endpoint(ignored))},
                                                {"error", why}});
    // Under TLS the reason is on its way already.
    if (refusing_ < kMaxRefusing)
      co_await refuse(std::move(stream.socket()), stream.peer_is_plain() ? refusal(Refusal::wants_tls) : "");
  }
  shared_->open.add(-1);
  shared_->connections.fetch_sub(1, std::memory_order_relaxed);
}

asio::awaitable<void> ListenerShard::run(Connection& connection) {
  const auto where = connections_.insert(connections_.end(), &connection);
  if (draining_) connection.drain();
  try {
    co_await connection.run();
  } catch (const std::exception& e) {
    shared_->log.error("connection failed", {{"error", e.what()}});
  }
  connections_.erase(where);
}

asio::awaitable<void> ListenerShard::refuse(tcp::socket socket, std::string text) {
  ++refusing_;
  error_code ec;
  co_await asio::async_write(socket, asio::buffer(text), asio::redirect_error(asio::use_awaitable, ec));
  socket.shutdown(tcp::socket::shutdown_send, ec);
  // A moment for the client to read it: its request waits unread, and closing at once would reset the connection.
  asio::steady_timer timer(executor(), std::chrono::milliseconds(200));
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ec));
  --refusing_;
}

asio::awaitable<void> ListenerShard::watch() {
  while (!done_) {
    // An idle process sleeps.
    ticker_.expires_after(connections_.empty() && !draining_ ? std::chrono::hours(1) : std::chrono::hours(0) + kTick);
    error_code ec;
    co_await ticker_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
    now_ = Clock::now();
    tick();
    // A connection may end while it is told the time.
    for (auto it = connections_.begin(); it != connections_.end();) (*it++)->tick(now_);
  }
}

void ListenerShard::begin_drain(std::chrono::milliseconds grace) {
  now_ = Clock::now();
  draining_ = true;
  linger_until_ = now_ + std::min(shared_->options.drain_linger, grace);
  stop_at_ = now_ + grace;
  error_code ignored;
  acceptor_.close(ignored);
  for (auto it = connections_.begin(); it != connections_.end();) (*it++)->drain();
  ticker_.cancel();
}

asio::awaitable<void> ListenerShard::join() {
  co_await accept_scope_.join();
  co_await scope_.join();
  done_ = true;
  ticker_.cancel();
  co_await own_scope_.join();
}

namespace {

class Listener final : public core::Server {
 public:
  Listener(std::string endpoint, std::vector<std::unique_ptr<ListenerShard>> shards)
      : endpoint_(std::move(endpoint)), shards_(std::move(shards)) {
    for (auto& each : shards_) asio::post(each->executor(), [shard = each.get()] { shard->start(); });
  }

  std::string endpoint() const override { return endpoint_; }

  core::awaitable<void> stop(core::StopOptions options) override {
    co_await asio::this_coro::throw_if_cancelled(false);
    for (auto& each : shards_)
      asio::post(each->executor(), [shard = each.get(), grace = options.grace] { shard->begin_drain(grace); });
    for (auto& each : shards_) {
      auto joined = each->join();
      co_await asio::co_spawn(each->executor(), std::move(joined), asio::use_awaitable);
    }
  }

 private:
  const std::string endpoint_;
  const std::vector<std::unique_ptr<ListenerShard>> shards_;
};

}  // namespace

core::Result<std::unique_ptr<core::Server>>
open_listener(ListenerOptions options, Shards& shards, LogSink& log, Metrics& metrics,
              const std::function<std::unique_ptr<ListenerShard>(ListenerShard::Place)>& make) {
  auto endpoint = parse_listen(options.listen, options.default_port);
  if (!endpoint) return core::invalid_argument("listen " + endpoint.error().message);
  FLEXI_TRY(auto acceptors, listen(shards, endpoint.value(), options.listen));
  endpoint.value().port(acceptors.front().local_endpoint().port());
  const auto shared = std::make_shared<ListenerShared>(std::move(options), log, metrics);
  std::vector<std::unique_ptr<ListenerShard>> all;
  for (unsigned i = 0; i < shards.size(); ++i)
    all.push_back(make({shards.executor(i), shared, std::move(acceptors[i])}));
  auto text = shared->options.scheme + (shared->options.tls ? "s://" : "://") + to_authority(endpoint.value());
  return std::unique_ptr<core::Server>(std::make_unique<Listener>(std::move(text), std::move(all)));
}

}  // namespace flexi::runtime::net
