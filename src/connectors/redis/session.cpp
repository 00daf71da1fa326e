// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/session.hpp"

#include <algorithm>

#include "core/destination.hpp"
#include "core/error_codes.hpp"
#include "drivers/endpoint/certificate_errors.hpp"
#include "runtime/net/address.hpp"

namespace flexi::connectors::redis {

using core::Result;

namespace {

core::Error connection_failed(const std::string& name, std::string_view cause) {
  auto error = core::unavailable(name + ": " + std::string(cause));
  error.sent = core::Sent::maybe;
  return error;
}

core::Error not_a_stream(const std::string& name) {
  return core::invalid_argument(name + " is not a stream: the key holds another data type");
}

}  // namespace

Result<void> Session::open(Clock::time_point deadline, const std::function<bool()>& interrupted) {
  std::string causes;
  const auto hosts = server_.hosts.size();
  for (std::size_t tried = 0; tried < hosts; ++tried) {
    const auto index = (preferred_host_ + tried) % hosts;
    const auto now = Clock::now();
    socket_.emplace(interrupted);
    const auto host_deadline = now + (deadline - now) / static_cast<int>(hosts - tried);
    std::string primary;
    auto connected = connect(server_.hosts[index], host_deadline, primary);
    if (const auto named = primary; !named.empty()) {
      socket_.emplace(interrupted);
      connected = connect(named, host_deadline, primary);
      if (!connected) connected.error().message += " (at its primary " + named + ")";
    }
    if (connected) {
      preferred_host_ = index;
      return connected;
    }
    close();  // after a refused login, the server would run our commands as its default user
    if (connected.error().kind != core::ErrorKind::unavailable) return connected;
    const auto cause = core::without_subject(connected.error().message, server_.name);
    causes.append(causes.empty() ? "" : "; ").append(server_.hosts[index]).append(": ").append(cause);
  }
  return drivers::unreachable(server_.name, causes);
}

Result<void> Session::connect(const std::string& host, Clock::time_point deadline, std::string& primary) {
  FLEXI_TRY(socket_->connect(host, deadline));
  if (server_.tls) {
    FLEXI_TRY(socket_->start_tls(server_.tls, deadline));
  }
  FLEXI_TRY(authenticate(deadline));
  queue({"ROLE"});
  FLEXI_TRY(const auto reply, read_unchecked(deadline));  // not every login may ask
  const auto role = reply.size() > 1 ? reply[1].text : "";
  if (role == "slave") {
    queue({"TYPE", server_.stream});
    FLEXI_TRY(const auto type, read_unchecked(deadline));
    if (const auto text = type.front().text; text.starts_with("MOVED ")) primary = text.substr(text.rfind(' ') + 1);
    return core::unavailable("the server is a read-only replica");
  }
  if (role == "sentinel")
    return core::unavailable(
        "the server is a Sentinel, which is not supported (list the primary and its replicas instead)");
  FLEXI_TRY(server_.database == 0 ? call({"PING"}, deadline)
                                  : call({"SELECT", std::to_string(server_.database)}, deadline));
  return core::ok();
}

Result<void> Session::authenticate(Clock::time_point deadline) {
  if (server_.password.empty()) return core::ok();
  FLEXI_TRY(server_.user.empty() ? call({"AUTH", server_.password}, deadline)
                                 : call({"AUTH", server_.user, server_.password}, deadline));
  return core::ok();
}

void Session::queue(std::initializer_list<std::string_view> words) {
  append_word_count(output(), words.size());
  for (const auto word : words) append_word(output(), word);
}

Result<Reply> Session::read_unchecked(Clock::time_point deadline, Extent extent) {
  for (;;) {
    auto rest = socket_->input();
    const auto parsed = parse_reply(rest, extent, tokens_);
    if (parsed == Parse::invalid)
      return connection_failed(server_.name, "the server does not speak the Redis protocol");
    if (parsed == Parse::complete) {
      socket_->consume(socket_->input().size() - rest.size());
      return Reply(tokens_);
    }
    const auto received = socket_->receive(deadline);
    if (!received) return connection_failed(server_.name, received.error().message);
    if (!received.value()) return connection_failed(server_.name, "the server did not reply in time");
  }
}

Result<Reply> Session::read(Clock::time_point deadline, Extent extent) {
  FLEXI_TRY(const auto reply, read_unchecked(deadline, extent));
  if (reply.front().type == Token::Type::error) return classify(reply.front().text);
  return reply;
}

Result<Reply> Session::call(std::initializer_list<std::string_view> words, Clock::time_point deadline) {
  queue(words);
  return read(deadline);
}

Result<std::string> Session::probe(const core::Diagnostics& diagnostics) {
  const auto deadline = Clock::now() + core::Destination::kTimeout;
  FLEXI_TRY(open(deadline));
  if (!server_.stream.empty()) {
    const auto asked_host = preferred_host_;
    auto type = call({"TYPE", server_.stream}, deadline);
    if (preferred_host_ != asked_host) {  // another node of the cluster has the stream
      FLEXI_TRY(open(deadline));
      type = call({"TYPE", server_.stream}, deadline);
    }
    // A login can work without it.
    if (!type && type.error().code != kTypeDenied) return type.error();
    if (type && type.value().front().text != "stream" && type.value().front().text != "none")
      return not_a_stream(server_.name);
  }
  const auto setting = [&](std::string_view name) {
    const auto reply = call({"CONFIG", "GET", name}, deadline);  // hosted servers refuse this
    return std::string(reply && reply.value().size() == 3 ? reply.value()[2].text : "");
  };
  const auto append_only = setting("appendonly"), sync = setting("appendfsync"), memory = setting("maxmemory"),
             policy = setting("maxmemory-policy");
  close();
  if (memory != "0" && !policy.empty() && policy != "noeviction")
    diagnostics.report("server-not-durable"_code,
                       "it deletes keys when its memory is full: maxmemory-policy is " + policy + ", not noeviction");
  if (append_only == "no")
    diagnostics.report("server-not-durable"_code, "it loses unsaved entries if it is killed",
                       "set appendonly yes and appendfsync always");
  else if (!sync.empty() && sync != "always")
    diagnostics.report("server-not-durable"_code,
                       "it may lose recent entries if its machine fails: appendfsync is " + sync + ", not always");
  return std::string();
}

void Session::redirect(std::string_view host) {
  if (!runtime::net::parse_authority(host, 0)) return;
  auto& hosts = server_.hosts;
  preferred_host_ = static_cast<std::size_t>(std::find(hosts.begin(), hosts.end(), host) - hosts.begin());
  if (preferred_host_ == hosts.size()) hosts.emplace_back(host);
}

/// Source: Redis 7.0, src/server.c (createSharedObjects) and src/cluster.c (clusterRedirectClient)
core::Error Session::classify(std::string_view reply) {
  // Redis 6 wraps errors of scripts: "ERR Error running script (…): @user_script:3: -READONLY You can't …"
  if (const auto inner = reply.find(": -"); reply.starts_with("ERR Error running") && inner != reply.npos)
    reply.remove_prefix(inner + 3);
  const auto code = reply.substr(0, reply.find(' '));
  auto message = server_.name + ": " + std::string(reply);
  if (code == "MOVED") redirect(reply.substr(reply.rfind(' ') + 1));  // "MOVED 3999 127.0.0.1:6381"
  if (code == "READONLY") preferred_host_ = (preferred_host_ + 1) % server_.hosts.size();
  // Inside a script, the server names neither the command nor the key.
  if (reply.contains("access one of the keys") || reply.contains("can't run this command") ||
      reply.contains("can't access"))
    message +=
        " (docs/connectors/redis.md lists the commands that the user needs, on the stream and on flexiconnect:*)";
  if (code == "MOVED") return core::with_code(kMoved, core::unavailable(message));
  if (reply.contains("Protocol error")) return core::with_code(kProtocolError, core::unavailable(message));
  if (reply.contains("'type' command")) return core::with_code(kTypeDenied, core::permission_denied(message));
  if (code == "NOAUTH" || code == "WRONGPASS" || code == "NOPERM") return core::permission_denied(message);
  if (code == "WRONGTYPE") return not_a_stream(server_.name);
  if (code == "NOGROUP" || code == "UNBLOCKED") return core::not_found(message);
  return core::unavailable(message);
}

}  // namespace flexi::connectors::redis
