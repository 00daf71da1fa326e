// SPDX-License-Identifier: Apache-2.0
#include "transports/ws/server_connection.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>

#include "runtime/net/address.hpp"
#include "runtime/url/url_parts.hpp"
#include "transports/ws/ws.hpp"

namespace flexi::transports::ws {

namespace asio = boost::asio;
namespace http = boost::beast::http;
namespace websocket = boost::beast::websocket;
using boost::system::error_code;

namespace {

constexpr std::uint32_t kMostHeaderBytes = 16 * 1024;
constexpr std::chrono::seconds kFarewellTime{1};
constexpr std::chrono::seconds kEventPause{1};  // between two looks whether the reader is still there

auto told(error_code& ec) { return asio::redirect_error(asio::use_awaitable, ec); }

std::string_view view(boost::beast::string_view text) { return {text.data(), text.size()}; }

/// What a library says of itself that copies browsers. Under another name than these any page could say so, once that
/// name leads here.
bool is_own_origin(std::string_view origin, std::string_view host) {
  const auto parts = runtime::split_url(origin);
  const auto name = runtime::split_host_port(host).host;
  return parts.authority == host && parts.target.empty() &&
         (name == "localhost" || name == "127.0.0.1" || name == "::1");
}

/// Programs on this machine administer without a token; a browser's page may be anybody's, and so may what a proxy
/// hands on.
From judge(const http::request<http::empty_body>& request, const asio::ip::address& peer) {
  if (request.find(http::field::origin) != request.end() &&
      !is_own_origin(view(request[http::field::origin]), view(request[http::field::host])))
    return From::elsewhere;
  for (const char* sign : {"Forwarded", "Via", "X-Real-IP", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"})
    if (request.find(sign) != request.end()) return From::elsewhere;
  return runtime::net::is_loopback(peer) ? From::here : From::elsewhere;
}

}  // namespace

ServerConnection::ServerConnection(runtime::net::ListenerShard& shard, ServerShared& shared,
                                   runtime::net::Stream stream)
    : shard_(shard), shared_(shared),
      caller_{.house = shared.house,
              .max_payload_bytes = static_cast<std::size_t>(shared.options.max_payload_bytes),
              .handlers = shared.handlers},
      socket_(std::move(stream)), calls_(shard.scope()),
      changed_(shard.executor(), asio::steady_timer::time_point::max()),
      writer_(socket_, shard.scope(), [this] { changed_.cancel(); }), begun_(shard.now()) {}

asio::awaitable<void> ServerConnection::run() {
  const auto self = shared_from_this();
  co_await asio::this_coro::throw_if_cancelled(false);
  open_ = co_await shake_hands();
  boost::beast::flat_buffer buffer;
  while (open_ && !closed_) {
    if (!has_room()) {
      co_await wait();
      continue;
    }
    error_code ec;
    co_await socket_.async_read(buffer, told(ec));
    if (ec) break;
    take({static_cast<const char*>(buffer.cdata().data()), buffer.size()});
    buffer.clear();
  }
  // Whoever leaves ends what he asked for.
  close();
  ids_.clear();
  calls_.leave_all();
  while (busy()) co_await wait();
}

/// @return whether it is a WebSocket now
asio::awaitable<bool> ServerConnection::shake_hands() {
  error_code ec;
  boost::beast::flat_buffer buffer;
  http::request_parser<http::empty_body> parser;
  parser.header_limit(kMostHeaderBytes);
  co_await http::async_read_header(socket_.next_layer(), buffer, parser, told(ec));
  if (ec) co_return false;
  const auto& request = parser.get();
  if (!websocket::is_upgrade(request)) {
    co_await refuse_plain_http();
    co_return false;
  }
  socket_.next_layer().put_back({static_cast<const char*>(buffer.cdata().data()), buffer.size()});
  const auto peer = socket_.next_layer().stream().socket().remote_endpoint(ec).address();
  caller_.from = ec ? From::elsewhere : judge(request, peer);
  caller_.address = ec ? std::string() : peer.to_string();
  if (caller_.handlers.broker && view(request.target()) != kServicesPath) caller_.handlers.services = nullptr;
  caller_.authorization = view(request[http::field::authorization]);
  const auto& options = shared_.options;
  socket_.set_option(websocket::stream_base::timeout{options.handshake_timeout, options.idle_timeout, true});
  socket_.read_message_max(caller_.max_payload_bytes + kEnvelopeBytes);
  co_await socket_.async_accept(request, told(ec));
  co_return !ec;
}

asio::awaitable<void> ServerConnection::refuse_plain_http() {
  http::response<http::string_body> answer{http::status::upgrade_required, 11,
                                           "This port speaks WebSocket: connect with ws://\n"};
  answer.set(http::field::upgrade, "websocket");
  answer.set(http::field::connection, "upgrade, close");
  answer.set(http::field::content_type, "text/plain; charset=utf-8");
  answer.prepare_payload();
  error_code ec;
  co_await http::async_write(socket_.next_layer(), answer, told(ec));
  co_await socket_.next_layer().stream().shutdown();
}

bool ServerConnection::has_room() const {
  return static_cast<std::int64_t>(calls_.size()) < shared_.options.max_connection_calls &&
         static_cast<std::int64_t>(writer_.unsent()) < shared_.options.max_unsent_bytes;
}

void ServerConnection::take(std::string_view text) {
  std::string id;
  auto call = json_rpc::read_call(text, caller_, id);
  if (call && !call.value().cancelled.empty()) return leave(call.value().cancelled);
  if (shard_.draining()) return writer_.say(json_rpc::farewell_text(id));
  if (call) return begin(std::move(call.value()), std::move(id));
  shared_.failed.add(1);
  writer_.say(json_rpc::answer_text(id, {}, {}, call.error()));
}

void ServerConnection::leave(std::string_view id) {
  const auto found = ids_.find(id);
  if (found == ids_.end()) return;
  const auto number = found->second;
  ids_.erase(found);
  if (number != 0) calls_.leave(number);
}

void ServerConnection::begin(json_rpc::Call call, std::string id) {
  if (!id.empty() && !ids_.try_emplace(id).second)
    return writer_.say(json_rpc::answer_text(id, {}, {},
                                             core::invalid_argument("id is already used by a call in progress")));
  auto done = [self = shared_from_this(), id, action = call.request.action, message = call.request.id.str(),
               ignored = std::move(call.ignored), trace = call.context.trace,
               own_call = call.own_call](core::Result<core::Reply> result) {
    self->changed_.cancel();
    (result ? self->shared_.answered : self->shared_.failed).add(1);
    if (!result) log_failure(self->shared_.log, {action, message, trace, own_call}, result.error());
    const bool wanted = self->ids_.erase(id) > 0;
    if (id.empty() || !wanted) return;  // a notification, or one that was cancelled
    self->writer_.say(json_rpc::answer_text(id, message, ignored, result));
    if (!result || !result.value().events) return;
    self->ids_.emplace(id, 0);
    ++self->tasks_;
    self->shard_.scope().spawn(self->follow(id, std::move(result.value().events)));
  };
  const auto number = calls_.begin(*call.handler, std::move(call.request), std::move(call.context), std::move(done));
  if (const auto mine = ids_.find(id); mine != ids_.end()) mine->second = number;  // it may have ended already
}

asio::awaitable<void> ServerConnection::follow(std::string id, std::unique_ptr<core::EventStream> events) {
  const auto self = shared_from_this();
  co_await asio::this_coro::throw_if_cancelled(false);
  while (!closed_ && ids_.contains(id) && !shard_.draining()) {
    if (!has_room()) {
      co_await wait();
      continue;
    }
    auto event = co_await events->next(core::CallContext::with_timeout(kEventPause));
    if (event && event.value()) {
      writer_.say(json_rpc::event_text(id, *event.value()));
    } else if (event || event.error().kind != core::ErrorKind::deadline_exceeded) {
      writer_.say(json_rpc::end_text(id, event ? nullptr : &event.error()));
      ids_.erase(id);
    }
  }
  events.reset();
  --tasks_;
  changed_.cancel();
}

asio::awaitable<void> ServerConnection::say_goodbye() {
  const auto self = shared_from_this();
  co_await asio::this_coro::throw_if_cancelled(false);
  error_code ec;
  co_await socket_.async_close(websocket::close_reason(websocket::close_code::going_away, "the server is stopping"),
                               told(ec));
  --tasks_;
  close();
}

asio::awaitable<void> ServerConnection::wait() {
  error_code ec;
  co_await changed_.async_wait(told(ec));
}

void ServerConnection::close() {
  closed_ = true;
  socket_.next_layer().close();
  changed_.cancel();
}

bool ServerConnection::can_be_spared(Clock::time_point now) const {
  return !open_ && now >= begun_ + std::chrono::seconds(1);
}

void ServerConnection::tick(Clock::time_point now) {
  const auto self = shared_from_this();
  calls_.tick(now, shard_.stop_at());
  const bool silent = !open_ && now >= begun_ + shared_.options.handshake_timeout;
  const bool stuck = writer_.broken() || writer_.stuck(now, shared_.options.write_timeout);
  // What the stop has cancelled is still answered.
  const bool stopped = now >= shard_.stop_at() && (!busy() || now - kFarewellTime >= shard_.stop_at());
  if (!closed_ && (silent || stuck || stopped)) return close();
  if (!open_ || closed_ || leaving_ || !shard_.draining() || busy()) return;
  leaving_ = true;
  ++tasks_;
  shard_.scope().spawn(say_goodbye());
}

}  // namespace flexi::transports::ws
