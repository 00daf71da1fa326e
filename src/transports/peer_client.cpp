// SPDX-License-Identifier: Apache-2.0
#include "transports/peer_client.hpp"

#include <boost/asio/redirect_error.hpp>

#include "runtime/net/balancer.hpp"
#include "transports/client_shards.hpp"

namespace flexi::transports {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

/// What one shard has of a client: one connection per address of the peer, its own view of these addresses.
class ClientShard {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kTick{20};
  static constexpr std::chrono::milliseconds kIdleTick{1'000};

  ClientShard(asio::any_io_executor executor, const PeerClientOptions& options, const runtime::net::Trust& trust,
              const runtime::net::Authority& authority, std::shared_ptr<runtime::net::PeerHealth> health,
              runtime::LogSink& log, const MakeConnector& make)
      : options_(options), make_(make), scope_(executor, "client", log), shared_{options, trust, log, scope_},
        calls_done_(executor, asio::steady_timer::time_point::max()), ticker_(executor),
        balancer_(scope_, options, authority, std::move(health)) {}

  const asio::any_io_executor& executor() const { return scope_.executor(); }

  core::awaitable<core::Result<core::Reply>> call(core::Request request, core::CallContext context) {
    if (stopping_) co_return core::unavailable("the client has stopped");
    if (context.expired()) co_return core::deadline_exceeded("the request's deadline passed before it was sent");
    start();
    if (auto checked = check(request); !checked) co_return checked.error();
    const Running running(*this);
    auto known = co_await balancer_.ready();
    if (!known) co_return known.error();
    for (std::size_t attempt = 1;; ++attempt) {
      if (stopping_) co_return core::unavailable("the client has stopped");
      const auto connection = connection_to(balancer_.next());
      auto connected = co_await connection->ready();
      // Its caller left.
      if (!connected && connected.error().kind != core::ErrorKind::unavailable) co_return connected.error();
      bool going_away = false;
      if (connected && context.expired())
        co_return core::deadline_exceeded("the request's deadline passed before it was sent");
      if (connected) {
        const auto allowed = context.remaining();
        auto reply = co_await connection->call(request, context, going_away);
        if (connection->taken_for_dead()) balancer_.set_aside(connection->endpoint());
        if (!going_away) {
          // A caller who left before its time says nothing about the address.
          const bool left = !reply && reply.error().kind == core::ErrorKind::deadline_exceeded && !context.expired();
          if (!left) balancer_.report(connection->endpoint(), reply, allowed);
          co_return reply;
        }
        connection->leave();
        connected = reply.error();
        // Where it did nothing, and said so, it is as good as one that can't be reached.
        if (reply.error().sent == core::Sent::maybe) co_return reply;
      }
      balancer_.set_aside(connection->endpoint());
      if (attempt >= balancer_.size() || context.expired()) co_return connected.error();
    }
  }

  core::awaitable<void> stop(std::chrono::milliseconds grace) {
    co_await asio::this_coro::throw_if_cancelled(false);
    stopping_ = true;
    const auto until = Clock::now() + grace;
    error_code ignored;
    while (running_ != 0 && Clock::now() < until) {
      calls_done_.expires_at(until);
      co_await calls_done_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
    while (running_ != 0) {
      shared_.deadlines.expire_all();
      co_await asio::post(executor(), asio::use_awaitable);
    }
    for (auto& connection : connections_) connection->end();
    stopped_ = true;
    ticker_.cancel();
    co_await scope_.join();
    connections_.clear();
    connector_.reset();
  }

 private:
  struct Running {
    explicit Running(ClientShard& s) : shard(s) { ++shard.running_; }
    ~Running() {
      if (--shard.running_ == 0 && shard.stopping_) shard.calls_done_.cancel();
    }
    ClientShard& shard;
  };

  core::Result<void> check(const core::Request& request) const {
    if (static_cast<std::int64_t>(running_) >= options_.max_calls) {
      auto error = core::overloaded("too many requests are waiting for the service");
      error.retry_after = std::chrono::seconds(1);
      return error;
    }
    return connector_->check(request);
  }

  void start() {
    if (!connector_) {
      connector_ = make_(shared_);
      scope_.spawn(watch());
    }
    used_ = true;
    if (dozing_) ticker_.cancel();
  }

  std::shared_ptr<PeerConnection> connection_to(const PeerConnection::Endpoint& endpoint) {
    for (auto& connection : connections_)
      if (connection->endpoint() == endpoint && connection->usable()) return connection;
    return connections_.emplace_back(connector_->connect(endpoint));
  }

  asio::awaitable<void> watch() {
    while (!stopped_) {
      // A client that nobody uses sleeps, but for closing what has been idle for long.
      dozing_ = running_ == 0 && !std::exchange(used_, false);
      ticker_.expires_after(!dozing_               ? kTick
                            : connections_.empty() ? std::chrono::hours(1)
                                                   : std::chrono::hours(0) + kIdleTick);
      error_code ec;
      co_await ticker_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
      const auto now = Clock::now();
      shared_.deadlines.expire(now);
      for (auto& connection : connections_) connection->tick(now);
      std::erase_if(connections_, [](auto& connection) { return connection->ended() && connection.use_count() == 1; });
    }
    // While they close.
    while (!connections_.empty()) {
      std::erase_if(connections_, [](auto& connection) { return connection.use_count() == 1; });
      for (auto& connection : connections_) connection->tick(Clock::now());
      ticker_.expires_after(std::chrono::milliseconds(1));
      error_code ec;
      co_await ticker_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
    }
  }

  const PeerClientOptions& options_;
  const MakeConnector& make_;
  runtime::TaskScope scope_;
  PeerShared shared_;
  asio::steady_timer calls_done_, ticker_;
  runtime::net::Balancer balancer_;
  std::unique_ptr<Connector> connector_;  ///< made by the first call, on the shard's thread
  std::vector<std::shared_ptr<PeerConnection>> connections_;
  std::size_t running_ = 0;
  bool stopping_ = false, stopped_ = false, dozing_ = false, used_ = false;
};

class PeerClient final : public core::Client {
 public:
  PeerClient(PeerClientOptions options, const Process& process, const runtime::net::Authority& peer,
             runtime::net::Trust trust, std::string name, MakeConnector make)
      : options_(options), trust_(std::move(trust)), make_(std::move(make)) {
    auto health = std::make_shared<runtime::net::PeerHealth>(std::move(name), options_.outliers());
    if (process.peers) process.peers->add(health);
    for (unsigned i = 0; i < process.shards.size(); ++i)
      shards_.add(std::make_unique<ClientShard>(process.shards.executor(i), options_, trust_, peer, health, process.log,
                                                make_));
  }

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    return shards_.handle(std::move(request), std::move(context));
  }
  core::awaitable<void> stop(core::StopOptions options) override { return shards_.stop(options); }

 private:
  const PeerClientOptions options_;
  const runtime::net::Trust trust_;
  const MakeConnector make_;
  ClientShards<ClientShard> shards_;
};

}  // namespace

void PeerClientOptions::describe(runtime::OptionVisitor& v) {
  using namespace std::chrono_literals;
  v.field("max_calls", max_calls, "Pending calls to one service, per core; one more is refused with 429",
          {.least = 1, .most = 1'000'000});
  v.field("max_request_bytes", max_request_bytes, "Largest payload to send; must not exceed the service's limit",
          {.least = 1, .most = 1 << 28});
  v.field("max_answer_bytes", max_answer_bytes, "Largest response; a larger one closes the connection",
          {.least = 1024, .most = 1 << 30});
  BalancerOptions::describe(v);
  v.field("idle_timeout", idle_timeout,
          "An idle connection is closed after this time; keep it below the service's own time-out",
          {.least = 100ms, .most = 24h});
}

std::unique_ptr<core::Client> make_peer_client(PeerClientOptions options, const Process& process,
                                               const runtime::net::Authority& peer, runtime::net::Trust trust,
                                               std::string name, MakeConnector make) {
  return std::make_unique<PeerClient>(options, process, peer, std::move(trust), std::move(name), std::move(make));
}

}  // namespace flexi::transports
