// SPDX-License-Identifier: Apache-2.0
#include <unordered_map>

#include "drivers/wire/json_codec.hpp"
#include "runtime/net/dial.hpp"
#include "transports/driver_names.hpp"
#include "transports/followed_events.hpp"
#include "transports/json_rpc.hpp"
#include "transports/peer_client.hpp"
#include "transports/ws/writer.hpp"
#include "transports/ws/ws.hpp"

namespace flexi::transports::ws {

namespace asio = boost::asio;
namespace websocket = boost::beast::websocket;
using boost::system::error_code;

namespace {

/// What the connections of one client share.
struct Calling {
  const std::size_t max_request_bytes, max_answer_bytes;
  const std::string host, token, process_key;
};

class ClientConnection final : public PeerConnection {
 public:
  ClientConnection(PeerShared& shared, const Calling& calling, Endpoint endpoint)
      : PeerConnection(shared, std::move(endpoint)), calling_(calling) {}

  core::awaitable<core::Result<core::Reply>> call(const core::Request& request, const core::CallContext& context,
                                                  bool& going_away) override;
  void tick(Clock::time_point now) override;

 private:
  /// A call that waits for its answer; part of its frame.
  struct Pending {
    std::shared_ptr<runtime::Completion<void>> waiting{};
    std::optional<core::Result<core::Reply>> reply{};
    bool going_away = false;
    void answer(core::Result<core::Reply> result) {
      reply.emplace(std::move(result));
      if (auto mine = std::move(waiting)) mine->complete(core::ok());
    }
  };

  asio::awaitable<void> serve(runtime::net::Stream stream) override;
  void close() override {
    if (socket_) socket_->next_layer().close();
  }
  void take(std::string_view text);
  void fail_all();

  const Calling& calling_;
  std::optional<WebSocket> socket_;
  std::optional<Writer> writer_;
  std::unordered_map<std::uint64_t, Pending*> calls_;
  std::unordered_map<std::uint64_t, std::shared_ptr<FollowedEvents>> events_;  ///< of the calls that go on
  std::uint64_t last_ = 0;
  Clock::time_point last_read_{};
};

asio::awaitable<void> ClientConnection::serve(runtime::net::Stream stream) {
  socket_.emplace(std::move(stream));
  writer_.emplace(*socket_, peer_shared().scope, [] {});
  socket_->set_option(websocket::stream_base::timeout::suggested(boost::beast::role_type::client));
  socket_->read_message_max(calling_.max_answer_bytes);
  error_code ec;
  co_await socket_->async_handshake(calling_.host,
                                    boost::beast::string_view(kServicesPath.data(), kServicesPath.size()),
                                    asio::redirect_error(asio::use_awaitable, ec));
  if (ec) {
    down(core::unavailable("the service can't be reached",
                           runtime::net::to_authority(endpoint()) + ": it does not speak WebSocket: " + ec.message()));
  } else {
    up();
    boost::beast::flat_buffer buffer;
    for (;;) {
      co_await socket_->async_read(buffer, asio::redirect_error(asio::use_awaitable, ec));
      if (ec) break;
      last_read_ = Clock::now();
      take({static_cast<const char*>(buffer.cdata().data()), buffer.size()});
      buffer.clear();
    }
    down(core::unavailable("the connection to the service broke", runtime::net::to_authority(endpoint())));
  }
  fail_all();
  close();
  while (!writer_->idle()) co_await asio::post(peer_shared().scope.executor(), asio::use_awaitable);
  co_await wait_for_calls();
}

void ClientConnection::fail_all() {
  auto error = core::unavailable("the connection to the service broke", runtime::net::to_authority(endpoint()));
  error.sent = core::Sent::maybe;
  for (auto& [id, call] : std::exchange(calls_, {})) call->answer(error);
  for (auto& [id, events] : std::exchange(events_, {})) events->buffer.close(error);
}

void ClientConnection::take(std::string_view text) {
  auto read = json_rpc::read_answer(text);
  if (!read) {
    peer_shared().log.warning("a service's answer was not understood",
                              {{"peer", runtime::net::to_authority(endpoint())}, {"error", read.error().message}});
    return close();
  }
  auto& answer = read.value();
  if (answer.kind == json_rpc::Answer::Kind::reply) {
    const auto found = calls_.find(answer.id);
    if (found == calls_.end()) return;  // who has left is answered all the same
    auto& call = *found->second;
    calls_.erase(found);
    call.going_away = answer.going_away;
    return call.answer(std::move(answer.reply));
  }
  const auto found = events_.find(answer.id);
  if (found == events_.end()) return;
  if (answer.kind == json_rpc::Answer::Kind::event)
    return found->second->buffer.push(std::make_shared<const std::string>(std::move(answer.event)));
  found->second->buffer.close(answer.reply ? std::nullopt : std::optional(answer.reply.error()));
  events_.erase(found);
}

core::awaitable<core::Result<core::Reply>> ClientConnection::call(const core::Request& request,
                                                                  const core::CallContext& context, bool& going_away) {
  if (!up_now()) co_return core::unavailable("the connection to the service broke");
  const auto self = shared_from_this();
  const Running running(*this);
  const auto began = Clock::now();
  const auto id = ++last_;
  auto text = json_rpc::call_text(id, request, context, {calling_.token, calling_.process_key});
  if (text.size() > calling_.max_request_bytes + kEnvelopeBytes)
    co_return core::invalid_argument("the payload must be at most " + std::to_string(calling_.max_request_bytes) +
                                     " bytes as JSON");
  Pending pending;
  struct Listed {
    ClientConnection& connection;
    std::uint64_t id;
    // Nobody waits for it any more.
    ~Listed() {
      if (connection.calls_.erase(id) > 0 && connection.up_now()) connection.writer_->say(json_rpc::cancel_text(id));
    }
  } const listed{*this, id};
  calls_.emplace(id, &pending);
  std::shared_ptr<FollowedEvents> events;
  if (request.action.ends_with(".tail")) events = events_.emplace(id, std::make_shared<FollowedEvents>()).first->second;
  Deadlines::Watch watch(peer_shared().deadlines, context.deadline, core::Sent::maybe);
  auto start = [&](std::shared_ptr<runtime::Completion<void>> waiting) {
    watch.wait_for(waiting);
    pending.waiting = std::move(waiting);
    writer_->say(std::move(text));
  };
  const auto woken =
      co_await runtime::wait_for_completion<void>(std::move(start), runtime::cancelled_error(core::Sent::maybe));
  if (watch.expired()) expired(began, last_read_);
  const bool goes_on = woken && *pending.reply && events;
  if (!goes_on) events_.erase(id);
  if (!woken) co_return woken.error();
  going_away = pending.going_away;
  if (goes_on) pending.reply->value().events = std::make_unique<EventReader>(std::move(events));
  co_return std::move(*pending.reply);
}

void ClientConnection::tick(Clock::time_point now) {
  for (auto it = events_.begin(); it != events_.end();) {
    const bool left = it->second->left;
    if (left) writer_->say(json_rpc::cancel_text(it->first));
    it = left ? events_.erase(it) : std::next(it);
  }
  if (events_.empty()) close_where_unused(now);
}

class WsConnector final : public Connector {
 public:
  WsConnector(PeerShared& shared, const Calling& calling) : shared_(shared), calling_(calling) {}
  std::shared_ptr<PeerConnection> connect(PeerConnection::Endpoint endpoint) override {
    return std::make_shared<ClientConnection>(shared_, calling_, std::move(endpoint));
  }
  core::Result<void> check(const core::Request& request) const override { return check_utf8(request.payload); }

 private:
  PeerShared& shared_;
  const Calling& calling_;
};

}  // namespace

core::Result<std::unique_ptr<core::Client>> connect(WsClientOptions options, Process process, std::string endpoint,
                                                    runtime::net::Trust trust) {
  const auto scheme = core::scheme_of(endpoint);
  if (!scheme || scheme->via != kVia)
    return core::invalid_argument("an endpoint must be ws://host:port, not \"" + endpoint + "\"");
  FLEXI_TRY(auto authority, runtime::net::parse_endpoint(endpoint, scheme->name, scheme->port));
  FLEXI_TRY(trust, runtime::net::trust_in(authority, scheme->secure, std::move(trust)));
  const auto name = runtime::net::to_authority(authority);
  auto calling = std::make_shared<const Calling>(Calling{
      static_cast<std::size_t>(options.max_request_bytes), static_cast<std::size_t>(options.max_answer_bytes),
      trust.name + ":" + std::to_string(authority.port), process.admin_token, process.process_key});
  auto make = [calling](PeerShared& shared) { return std::make_unique<WsConnector>(shared, *calling); };
  return make_peer_client(options, process, authority, std::move(trust), std::string(scheme->name) + "://" + name,
                          std::move(make));
}

}  // namespace flexi::transports::ws
