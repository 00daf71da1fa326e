// SPDX-License-Identifier: Apache-2.0
#include <atomic>

#include "core/diagnostics.hpp"
#include "drivers/wire/json_codec.hpp"
#include "transports/client_shards.hpp"
#include "transports/driver_names.hpp"
#include "transports/http/client_codec.hpp"
#include "transports/http/exchange.hpp"
#include "transports/http/http.hpp"
#include "transports/http/pipeline.hpp"

namespace flexi::transports::http {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::chrono::milliseconds kFarAway{3'000};  ///< to connect: a webhook may be at the other end of the world, and a packet get lost

/// What one shard has of a client: its own connections, its own view of the peer's addresses.
class ClientShard {
 public:
  ClientShard(asio::any_io_executor executor, const HttpClientOptions& options, const runtime::net::Authority& authority, const PeerHeader& peer, const runtime::net::Trust& trust,
              std::shared_ptr<runtime::net::PeerHealth> health, runtime::LogSink& log)
      : options_(options), peer_(peer), trust_(trust), scope_(executor, "http client", log), calls_done_(executor, asio::steady_timer::time_point::max()),
        deadlines_(std::make_shared<Deadlines>(executor)), pool_(std::make_shared<Pool>(executor, options, trust, deadlines_)),
        balancer_(scope_, options, authority, std::move(health)) {}

  const asio::any_io_executor& executor() const { return scope_.executor(); }

  core::awaitable<core::Result<core::Reply>> call(core::Request request, core::CallContext context) {
    if (stopping_) co_return core::unavailable("the client has stopped");
    if (context.expired()) co_return core::deadline_exceeded("the request's deadline passed before it was sent");
    if (!started_) {
      started_ = true;
      scope_.spawn(deadlines_->run());
    }
    const Running running(*this);
    auto ready = co_await balancer_.ready();
    if (!ready) co_return ready.error();
    if (auto text = check_utf8(request.payload); !text) co_return text.error();
    std::string wire;
    if (!peer_.webhook) append_request(wire, peer_, request, context);
    else if (auto message = append_webhook(wire, peer_, request, context); !message) co_return message.error();
    // One alone may be larger than all that may be held.
    if (held_bytes_ != 0 && held_bytes_ + wire.size() > static_cast<std::size_t>(options_.max_buffered_bytes)) {
      auto error = core::overloaded("too many bytes are queued for the service");
      error.retry_after = std::chrono::seconds(1);
      co_return error;
    }
    const Held held(*this, wire.size());
    if (options_.pipeline_logs && !peer_.foreign() && request.action == core::actions::kLog) co_return co_await pipelined(std::move(wire), context);
    co_return co_await pooled(std::move(wire), context);
  }

  core::awaitable<void> stop(std::chrono::milliseconds grace) {
    co_await asio::this_coro::throw_if_cancelled(false);
    stopping_ = true;
    const auto until = std::chrono::steady_clock::now() + grace;
    error_code ignored;
    while (running_ != 0 && std::chrono::steady_clock::now() < until) {
      calls_done_.expires_at(until);
      co_await calls_done_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
    deadlines_->stop();
    pool_->close();
    for (auto& pipeline : pipelines_) pipeline->close();
    // Once more for whoever began to wait while the others were told.
    while (running_ != 0) {
      deadlines_->expire_all();
      co_await asio::post(executor(), asio::use_awaitable);
    }
    deadlines_->expire_all();  // event streams
    scope_.cancel();
    co_await scope_.join();
  }

 private:
  struct Running {
    explicit Running(ClientShard& s) : shard(s) { ++shard.running_; }
    ~Running() {
      if (--shard.running_ == 0) shard.calls_done_.cancel();
    }
    ClientShard& shard;
  };

  /// Counts a request's bytes until it has been answered.
  struct Held {
    Held(ClientShard& s, std::size_t b) : shard(s), bytes(b) { shard.held_bytes_ += bytes; }
    ~Held() { shard.held_bytes_ -= bytes; }
    Held(const Held&) = delete;
    Held& operator=(const Held&) = delete;
    ClientShard& shard;
    const std::size_t bytes;
  };

  core::awaitable<core::Result<core::Reply>> pooled(std::string wire, core::CallContext context) {
    for (auto fresh : {Pool::Fresh::no, Pool::Fresh::yes}) {
      auto lease = co_await pool_->acquire(balancer_, fresh, context);
      if (!lease) co_return lease.error();
      const bool reused = lease.value().reused();
      const auto endpoint = lease.value()->endpoint;
      const auto allowed = context.remaining();
      bool nothing_written = false;
      auto reply = co_await exchange(lease.value(), wire, options_.max_answer_bytes, context, nothing_written, !peer_.foreign() ? Peer::ours : peer_.webhook ? Peer::webhook : Peer::foreign);
      // A kept connection that died since its last use: the request has not left.
      if (!reply && nothing_written && reused && fresh == Pool::Fresh::no && !context.expired()) continue;
      balancer_.report(endpoint, reply, allowed);
      co_return reply;
    }
    co_return core::unavailable("the connection to the service broke");
  }

  core::awaitable<core::Result<core::Reply>> pipelined(std::string wire, core::CallContext context) {
    for (std::size_t attempt = 1;; ++attempt) {
      auto& pipeline = pipeline_to(balancer_.next());
      bool connected = true;
      const auto allowed = context.remaining();
      auto reply = co_await pipeline.call(wire, context, connected);
      if (connected) {
        balancer_.report(pipeline.endpoint(), reply, allowed);
        co_return reply;
      }
      balancer_.set_aside(pipeline.endpoint());
      if (attempt >= balancer_.size() || context.expired()) co_return reply;
    }
  }

  Pipeline& pipeline_to(const Pipeline::Endpoint& endpoint) {
    for (auto& pipeline : pipelines_)
      if (pipeline->endpoint() == endpoint) return *pipeline;
    return *pipelines_.emplace_back(std::make_unique<Pipeline>(scope_, options_, trust_, *deadlines_, endpoint));
  }

  const HttpClientOptions& options_;
  const PeerHeader& peer_;
  const runtime::net::Trust& trust_;
  runtime::TaskScope scope_;
  asio::steady_timer calls_done_;
  std::shared_ptr<Deadlines> deadlines_;
  std::shared_ptr<Pool> pool_;
  runtime::net::Balancer balancer_;
  std::vector<std::unique_ptr<Pipeline>> pipelines_;  ///< one per address ever seen
  std::size_t running_ = 0, held_bytes_ = 0;
  bool started_ = false, stopping_ = false;
};

class HttpClient final : public core::Client {
 public:
  HttpClient(HttpClientOptions options, const Process& process, const runtime::net::Authority& authority, PeerHeader peer, runtime::net::Trust trust)
      : options_(std::move(options)), peer_(std::move(peer)), trust_(std::move(trust)),
        health_(std::make_shared<runtime::net::PeerHealth>((trust_.tls ? "https://" : "http://") + runtime::net::to_authority(authority),
                                                           options_.outliers())) {
    if (process.peers) process.peers->add(health_);
    for (unsigned i = 0; i < process.shards.size(); ++i)
      shards_.add(std::make_unique<ClientShard>(process.shards.executor(i), options_, authority, peer_, trust_, health_, process.log));
  }

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override { return shards_.handle(std::move(request), std::move(context)); }
  core::awaitable<void> stop(core::StopOptions options) override { return shards_.stop(options); }

 private:
  const HttpClientOptions options_;
  const PeerHeader peer_;
  const runtime::net::Trust trust_;
  const std::shared_ptr<runtime::net::PeerHealth> health_;
  ClientShards<ClientShard> shards_;
};

}  // namespace

core::Result<std::unique_ptr<core::Client>> connect(HttpClientOptions options, Process process, std::string endpoint, runtime::net::Trust trust) {
  const bool secure = endpoint.starts_with("https:");
  FLEXI_TRY(auto authority, runtime::net::parse_endpoint(endpoint, secure ? "https" : "http", secure ? kSecurePort : kDefaultPort));
  FLEXI_TRY(trust, runtime::net::trust_in(authority, secure, std::move(trust)));
  PeerHeader peer{runtime::net::to_authority({trust.name, authority.port}), process.admin_token, {}, process.process_key};
  return std::unique_ptr<core::Client>(std::make_unique<HttpClient>(std::move(options), process, authority, std::move(peer), std::move(trust)));
}

namespace {

core::Result<std::unique_ptr<core::Client>> connect_url(HttpClientOptions options, const Process& process, const std::string& url, runtime::net::Trust trust, PeerHeader peer) {
  const bool secure = url.starts_with("https:");
  FLEXI_TRY(auto parsed, runtime::net::parse_url(url, secure ? "https" : "http", secure ? kSecurePort : kDefaultPort));
  FLEXI_TRY(trust, runtime::net::trust_in(parsed.authority, secure, std::move(trust)));
  peer.host = runtime::net::to_authority({trust.name, parsed.authority.port});
  peer.target = parsed.target;
  return std::unique_ptr<core::Client>(std::make_unique<HttpClient>(std::move(options), process, parsed.authority, std::move(peer), std::move(trust)));
}

}  // namespace

// Both without our token: it is no business of another's.

core::Result<std::unique_ptr<core::Client>> connect_foreign(HttpClientOptions options, Process process, std::string url, runtime::net::Trust trust) {
  return connect_url(std::move(options), process, url, std::move(trust), {});
}

core::Result<std::unique_ptr<core::Client>> connect_webhook(HttpClientOptions options, Process process, std::string url, const WebhookOptions& webhook, runtime::net::Trust trust) {
  PeerHeader peer{.webhook = true, .method = webhook.method, .headers = webhook.headers, .access_token = webhook.access_token};
  peer.on_dropped_header = [diagnostics = webhook.diagnostics](std::string_view label, std::string_view name) {
    diagnostics.report({.code = "header-dropped"_code,
                        .problem = "a webhook does not get a header that is reserved, or has characters that HTTP "
                                   "forbids: " + std::string(name),
                        .remedy = "rename or encode it with a step",
                        .action = std::string(label.substr(0, label.find('@')))});
  };
  if (!webhook.secret_file.empty()) {
    FLEXI_TRY(peer.secrets, Secrets::open(webhook.secret_file, Secrets::Form::standard));
  }
  options.public_only = webhook.public_only;
  options.connect_timeout = std::max(options.connect_timeout, kFarAway);
  return connect_url(std::move(options), process, url, std::move(trust), std::move(peer));
}

}  // namespace flexi::transports::http
