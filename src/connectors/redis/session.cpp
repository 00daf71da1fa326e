// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/session.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/co_spawn.hpp>

#include "connectors/destination.hpp"
#include "connectors/redis/libhiredis.hpp"
#include "runtime/net/address.hpp"
#include "runtime/net/dial.hpp"

namespace flexi::connectors::redis {

namespace asio = boost::asio;
using boost::system::error_code;
using core::Result;

namespace {

constexpr std::chrono::milliseconds kConnectTimeout{1'000}, kHandshakeTimeout{2'000};
constexpr std::size_t kReadBytes = 64 * 1024;

core::Error broken(const std::string& name, std::string_view why) {
  auto error = core::unavailable(name + ": the connection broke: " + std::string(why));
  error.sent = core::Sent::maybe;
  return error;
}

core::Error no_stream(const std::string& name) { return core::invalid_argument(name + " is no stream: another kind of data has this name"); }

}  // namespace

void FreeReply::operator()(redisReply* reply) const { freeReplyObject(reply); }
void Session::FreeReader::operator()(redisReader* reader) const { redisReaderFree(reader); }

Session::Session(Server server) : server_(std::move(server)) {}
Session::~Session() = default;

/// Until it has ended, which closing the connection makes it do when its time is up.
void Session::wait(core::awaitable<void> work, Clock::time_point until) {
  bool ended = false;
  asio::co_spawn(context_, std::move(work), [&ended](std::exception_ptr) { ended = true; });
  context_.restart();
  context_.run_until(until);
  if (ended) return;
  close();
  context_.restart();
  context_.run();
}

void Session::close() {
  if (stream_) stream_->close();
  out_.clear();
  expected_ = 0;
}

// --- connecting ---

Result<void> Session::open(Clock::time_point until) {
  if (is_open() && stream_->silent()) return core::ok();
  std::string reasons;
  for (std::size_t i = 0; i < server_.hosts.size(); ++i) {
    const auto at = (first_ + i) % server_.hosts.size();
    stream_.reset();
    Result<void> result = core::ok();
    wait(dial(server_.hosts[at], until, result), until);
    if (result) result = sign_in(until);
    if (result) {
      first_ = at;
      return result;
    }
    close();  // one that refused the login would take what follows from its default user
    if (result.error().kind != core::ErrorKind::unavailable) return result;
    const std::string_view why = result.error().message;
    const bool named = why.starts_with(server_.name);
    reasons.append(reasons.empty() ? "" : "; ").append(named ? server_.hosts[at] : "").append(why.substr(named ? server_.name.size() : 0));
  }
  return core::unavailable(server_.name + " can't be reached: " + reasons);
}

core::awaitable<void> Session::dial(std::string host, Clock::time_point until, Result<void>& result) {
  const auto authority = runtime::net::parse_authority(host, 0).value();
  error_code ec;
  asio::ip::tcp::resolver resolver(context_);
  const auto found = resolver.resolve(authority.host, std::to_string(authority.port), ec);
  result = core::unavailable(host + ": " + ec.message());
  for (auto& entry : found) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(until - Clock::now());
    const runtime::net::Dialling how{.connect_timeout = std::min(kConnectTimeout, left),
                                     .handshake_timeout = std::min(kHandshakeTimeout, left),
                                     .trust = {.tls = server_.tls, .name = authority.host}};
    auto stream = co_await runtime::net::dial(context_.get_executor(), entry.endpoint(), how);
    if (!stream) {
      result = core::unavailable(stream.error().detail);
      continue;
    }
    stream_.emplace(std::move(stream).value());
    reader_.reset(redisReaderCreate());
    result = core::ok();
    co_return;
  }
}

Result<void> Session::sign_in(Clock::time_point until) {
  if (!server_.password.empty()) {
    if (server_.user.empty()) add({"AUTH", server_.password});
    else add({"AUTH", server_.user, server_.password});
  }
  if (server_.database != 0) add({"SELECT", std::to_string(server_.database)});
  add({"PING"});
  add({"ROLE"});
  std::vector<Reply> replies;
  FLEXI_TRY(exchange(replies, until));
  const auto role = std::move(replies.back());  // which not everybody may ask
  replies.pop_back();
  for (auto& reply : replies)
    if (auto error = error_of(*reply)) return std::move(*error);
  const bool replica = role->elements > 0 && role->element[0]->str == std::string_view("slave");
  return replica ? Result<void>(core::unavailable(server_.name + ": it is a replica, which takes nothing")) : core::ok();
}

// --- commands ---

/// Source: Redis serialization protocol specification, "Sending commands to a Redis server"
void Session::add(std::span<const std::string_view> words) {
  out_.append("*").append(std::to_string(words.size())).append("\r\n");
  for (auto word : words) out_.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
  ++expected_;
}

Result<void> Session::exchange(std::vector<Reply>& replies, Clock::time_point until) {
  std::string failure = "no answer in time";
  if (is_open()) wait(transfer(replies, failure), until);
  if (failure.empty()) return core::ok();
  close();
  return broken(server_.name, failure);
}

core::awaitable<void> Session::transfer(std::vector<Reply>& replies, std::string& failure) {
  error_code ec;
  const auto wanted = replies.size() + std::exchange(expected_, 0);
  const auto out = std::exchange(out_, {});
  co_await stream_->write(asio::buffer(out), ec);
  std::array<char, kReadBytes> bytes;
  while (!ec && replies.size() < wanted) {
    const auto size = co_await stream_->read_some(asio::buffer(bytes), ec);
    redisReaderFeed(reader_.get(), bytes.data(), size);
    while (replies.size() < wanted && take_reply(replies, failure)) {
    }
    if (reader_->err != 0) co_return;
  }
  if (replies.size() == wanted) failure.clear();
  else if (ec && ec != asio::error::operation_aborted) failure = ec.message();
}

bool Session::take_reply(std::vector<Reply>& replies, std::string& failure) {
  void* reply = nullptr;
  if (redisReaderGetReply(reader_.get(), &reply) != REDIS_OK) failure = "it speaks no Redis: " + std::string(reader_->errstr);
  if (reply) replies.emplace_back(static_cast<redisReply*>(reply));
  return reply != nullptr;
}

Result<Reply> Session::call(std::initializer_list<std::string_view> words, Clock::time_point until) {
  add(words);
  std::vector<Reply> replies;
  FLEXI_TRY(exchange(replies, until));
  if (auto error = error_of(*replies.back())) return std::move(*error);
  return std::move(replies.back());
}

Result<std::string> Session::look() {
  const auto until = Clock::now() + Destination::kLongest;
  FLEXI_TRY(open(until));
  FLEXI_TRY(auto type, call({"TYPE", server_.stream}, until));
  const std::string_view kind(type->str, type->len);
  if (kind != "stream" && kind != "none") return no_stream(server_.name);
  std::string settings[2];
  for (auto* setting : {"appendonly", "appendfsync"}) {
    const auto value = call({"CONFIG", "GET", setting}, until);
    if (!value || value.value()->elements != 2) return std::string();  // a hosted one does not say
    settings[setting == std::string_view("appendfsync")] = value.value()->element[1]->str;
  }
  if (settings[0] != "yes") return std::string("but it loses what it has not saved when it is killed: set appendonly yes and appendfsync always");
  if (settings[1] != "always") return "but it may lose the last moments when its machine dies: appendfsync is " + settings[1] + ", not always";
  return std::string();
}

/// Source: Redis 7.0, src/server.c (createSharedObjects) and src/cluster.c (clusterRedirectClient)
std::optional<core::Error> Session::error_of(const redisReply& reply) {
  if (reply.type != REDIS_REPLY_ERROR) return std::nullopt;
  std::string_view text(reply.str, reply.len);
  // Before 7.0 what a script's command says stands behind the script's place: "ERR Error running script (…): @user_script:3: -READONLY You can't …"
  if (const auto inner = text.find(": -"); text.starts_with("ERR Error running") && inner != text.npos) text.remove_prefix(inner + 3);
  const auto code = text.substr(0, text.find(' '));
  const auto is = [code](auto... codes) { return ((code == codes) || ...); };
  const auto said = server_.name + ": " + std::string(text);
  if (is("MOVED")) {  // "MOVED 3999 127.0.0.1:6381": of a cluster, each node has some streams
    const std::string there(text.substr(text.rfind(' ') + 1));
    auto& hosts = server_.hosts;
    const auto known = std::find(hosts.begin(), hosts.end(), there);
    const bool usable = known != hosts.end() || runtime::net::parse_authority(there, 0).has_value();
    if (usable) first_ = static_cast<std::size_t>(known - hosts.begin());
    if (usable && known == hosts.end()) hosts.push_back(there);
  }
  if (is("READONLY") && is_open()) first_ = (first_ + 1) % server_.hosts.size();
  if (is("MOVED", "READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN")) close();
  if (is("MOVED", "READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "BUSY", "MISCONF", "NOREPLICAS", "OOM", "TRYAGAIN")) return core::unavailable(said);
  if (is("NOAUTH", "WRONGPASS", "NOPERM")) return core::permission_denied(said);
  if (is("WRONGTYPE")) return no_stream(server_.name);
  if (is("NOGROUP", "UNBLOCKED")) return core::not_found(said);
  return core::invalid_argument(said);
}

}  // namespace flexi::connectors::redis
