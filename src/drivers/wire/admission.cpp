// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/admission.hpp"

#include <algorithm>
#include <charconv>

#include "core/account_actions.hpp"
#include "core/hops.hpp"
#include "core/key_store.hpp"
#include "core/timestamp.hpp"

namespace flexi::drivers::wire {

using core::CallContext;
using core::Result;
using Steady = CallContext::Clock::time_point;

namespace {

constexpr std::string_view kAdministrator = "admin";
constexpr std::size_t kMaxAddressBytes = 64;
constexpr std::int64_t kLatestMicros = 8'000'000'000'000'000;  // the year 2223; the clock counts to 2262

/// Takes as long whatever the first difference is; the length is no secret. An empty secret is nobody's.
bool is_secret(std::string_view given, std::string_view secret) {
  if (secret.empty() || given.size() != secret.size()) return false;
  volatile unsigned char difference = 0;
  for (std::size_t i = 0; i < given.size(); ++i)
    difference = difference | static_cast<unsigned char>(given[i] ^ secret[i]);
  return difference == 0;
}

/// By its looks: three parts of base64url, of which the first is a JSON object (JWT). Whether it is valid only the
/// authentication service can say.
bool may_be_login_token(std::string_view text) {
  if (!text.starts_with("eyJ") || text.size() > CallContext::kMaxBearerBytes ||
      std::count(text.begin(), text.end(), '.') != 2)
    return false;
  return std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.';
  });
}

bool may_be_credential(std::string_view text) {
  return text.starts_with(core::kKeyPrefix) ? text.size() <= CallContext::kMaxBearerBytes : may_be_login_token(text);
}

core::Error wrong(std::string_view name, std::string_view what) {
  return core::invalid_argument(std::string(name).append(what));
}

core::Error differ(const Claims& claims, std::string_view name, std::string_view own) {
  return wrong(name,
               std::string(" and ").append(claims.names.message).append("'s ").append(own).append(" differ: give one"));
}

Result<void> read_caller(const Claims& claims, const House& house, bool has_token, CallContext& context) {
  if (core::needs_client_address(claims.action)) context.client = claims.address;
  const bool administrative = core::is_administrative(claims.action);
  // What waits in a queue must not administer under a user's name.
  const bool may_log_in = house.login_tokens && !(administrative && claims.from == From::queue);
  if (!has_token && may_log_in && may_be_credential(claims.bearer)) {
    context.bearer = claims.bearer;  // whose it is decides behind the server
    return core::ok();
  }
  if (administrative) {
    FLEXI_TRY(check_administrator(claims, house));
  }
  if (has_token || administrative) context.caller = kAdministrator;
  return core::ok();
}

Result<void> read_id(const Claims& claims, bool believed, Admitted& out) {
  if (claims.key.data() && claims.own_key.data() && claims.key != claims.own_key)
    return differ(claims, claims.names.key, "id");
  const auto& caller = out.context.caller;
  const bool queued = claims.from == From::queue;
  out.id_from_caller = claims.key.data() || claims.own_key.data();
  if (claims.peer_id.data() && (claims.door == Door::services || (queued && !out.id_from_caller))) {
    // A broker has scoped the key already; a stranger must not name an administrator's.
    const bool is_forwarded = believed && (claims.peer_id.starts_with("~user:") || claims.peer_id.starts_with("~key:"));
    if (!queued && !is_forwarded && caller.empty() && claims.peer_id.starts_with('~'))
      return wrong(claims.names.peer_id, " must not begin with '~'");
    FLEXI_TRY(out.id, core::MessageId::parse(claims.peer_id, claims.names.peer_id));
  } else if (out.id_from_caller) {
    const bool own = claims.own_key.data();
    FLEXI_TRY(out.id,
              core::MessageId::from_key(own ? claims.own_key : claims.key, caller, own ? "id" : claims.names.key));
  } else {
    out.id = core::MessageId::generate();
  }
  return core::ok();
}

/// By which way a caller wants it to go on; or, at a service, by which it has come.
Result<void> read_via(const Claims& claims, const House& house, bool believed, Admitted& out) {
  const bool asks = claims.door == Door::broker;
  out.via = asks ? claims.own_via.value_or(core::Via::automatic) : house.way;
  if (!claims.via.data() || !(asks || believed)) return core::ok();
  FLEXI_TRY(const auto via, core::read_via(claims.via, claims.names.via));
  if (asks && claims.own_via && *claims.own_via != via) return differ(claims, claims.names.via, "via");
  if (asks || via != core::Via::automatic) out.via = via;
  return core::ok();
}

Result<void> read_ack(const Claims& claims, Admitted& out) {
  out.ack = claims.own_ack;
  if (!claims.ack.data()) return core::ok();
  const auto ack = core::ack_from(claims.ack);
  if (!ack) return wrong(claims.names.ack, " must be accepted or stored");
  if (out.ack && *out.ack != *ack) return differ(claims, claims.names.ack, "ack");
  out.ack = ack;
  return core::ok();
}

Result<core::Timestamp> read_time(const Claims& claims, core::Timestamp otherwise) {
  auto micros = claims.accepted_at_micros;
  if (const auto text = claims.accepted_at; text.data()) {
    const auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), micros);
    if (ec != std::errc() || end != text.data() + text.size()) {
      if (auto time = core::parse_rfc3339(text)) return time;
      micros = -1;
    }
  } else if (micros == 0) {
    return otherwise;
  }
  if (micros >= 0 && micros <= kLatestMicros) return core::from_unix_micros(micros);
  return wrong(claims.names.accepted_at,
               " must be an RFC 3339 time such as 2026-11-24T09:30:00Z, or microseconds since 1970");
}

/// What a broker says of the message: when it was accepted, where it has been, and who logs in from where.
Result<void> read_journey(const Claims& claims, bool believed, const Now& now, Admitted& out) {
  out.accepted_at = now.wall;
  if (!believed) return core::ok();
  FLEXI_TRY(const auto then, read_time(claims, now.wall));
  out.accepted_at = std::min(now.wall, then);  // a peer's clock may be ahead of ours
  if (claims.door == Door::broker) return core::ok();
  if (core::may_be_hops(claims.hops)) out.context.hops = claims.hops;
  if (core::needs_client_address(claims.action) && !claims.client.empty() && claims.client.size() <= kMaxAddressBytes)
    out.context.client = claims.client;
  return core::ok();
}

Result<void> read_delay(const Claims& claims, const Now& now, Admitted& out) {
  if (!claims.deliver_at.data()) return core::ok();
  constexpr auto kLongest = std::chrono::hours(24 * 366);
  if (claims.door != Door::broker)
    return wrong(claims.names.deliver_at, " is for the broker, whose queue keeps the message: POST /handle");
  auto time = core::parse_rfc3339(claims.deliver_at);
  if (!time) return wrong(claims.names.deliver_at, " must be an RFC 3339 time such as 2026-11-24T09:30:00Z");
  if (time.value() > now.wall + kLongest) return wrong(claims.names.deliver_at, " must be within a year");
  if (time.value() > now.wall) out.deliver_at = time.value();
  return core::ok();
}

Steady deadline_of(const Claims& claims, const House& house, const Now& now) {
  // A tail goes on until somebody leaves.
  if (claims.action == core::actions::kLogsTail) return claims.latest;
  if (!claims.timeout && claims.latest != Steady::max()) return claims.latest;
  return std::min(claims.latest,
                  now.steady + (claims.timeout ? std::min(*claims.timeout, house.max_timeout) : house.default_timeout));
}

bool is_of_a_service(std::string_view action) { return core::find_action(action) || core::is_administrative(action); }

}  // namespace

Door Handlers::door_to(std::string_view action) const {
  if (!services) return Door::broker;
  const bool owned = is_of_a_service(action) || std::find(added.begin(), added.end(), action) != added.end();
  return broker && !owned ? Door::broker : Door::services;
}

core::Handler& Handlers::handler_of(std::string_view action) const {
  if (core::is_administrative(action)) return broker ? *broker : *services;
  return door_to(action) == Door::broker ? *broker : *services;
}

House house_of(const Ingress& ingress, core::Via way, std::chrono::milliseconds default_timeout,
               std::chrono::milliseconds max_timeout) {
  const auto& process = ingress.process;
  return {.way = way,
          .admin_token = process.admin_token,
          .process_key = process.process_key,
          .token_always = process.token_always,
          .login_tokens = ingress.login_tokens,
          .peers = ingress.broker == nullptr,
          .default_timeout = default_timeout,
          .max_timeout = max_timeout};
}

void Admitted::complete(core::Request& request, CallContext& beside) && {
  request.id = std::move(id);
  request.id_from_caller = id_from_caller;
  request.via = via;
  request.ack = ack;
  request.accepted_at = accepted_at;
  request.deliver_at = deliver_at;
  beside = std::move(context);
}

Result<Admitted> admit(const Claims& claims, const House& house, const Now& now) {
  Admitted out;
  const bool has_token = is_secret(claims.bearer, house.admin_token);
  FLEXI_TRY(read_caller(claims, house, has_token, out.context));
  const bool is_ours = claims.door == Door::services && (has_token || is_secret(claims.process_key, house.process_key));
  const bool by_a_broker = is_ours || (claims.door == Door::services && house.peers);
  const bool believed = by_a_broker || claims.from == From::queue;
  FLEXI_TRY(read_via(claims, house, believed, out));
  FLEXI_TRY(read_ack(claims, out));
  FLEXI_TRY(read_id(claims, believed, out));
  FLEXI_TRY(read_journey(claims, believed, now, out));
  FLEXI_TRY(read_delay(claims, now, out));
  out.own_call = by_a_broker && !house.peers && claims.peer_id.data();
  out.context.trace = claims.trace;
  out.context.from_this_machine = claims.from == From::here;
  out.context.preauthorized = is_ours && claims.peer_id.data();
  out.context.deadline = deadline_of(claims, house, now);
  if (out.context.deadline <= now.steady)
    return core::deadline_exceeded("the request's deadline passed before it was handled");
  return out;
}

Result<void> check_administrator(const Claims& claims, const House& house) {
  if (is_secret(claims.bearer, house.admin_token)) return core::ok();
  if (claims.bearer.data()) {
    if (claims.from == From::queue && may_be_credential(claims.bearer))
      return core::permission_denied("administration through a queue requires the administrator's own token");
    return core::unauthenticated("the administrator's token is wrong");
  }
  if (claims.from == From::here && !house.token_always) return core::ok();
  if (house.admin_token.empty() && house.token_always)
    return core::unauthenticated("administration requires a token: set admin_token_file on the server");
  if (house.admin_token.empty())
    return core::permission_denied(
        "administration from another machine requires a token: set FLEXI_ADMIN_TOKEN_FILE on the server");
  return core::unauthenticated(std::string("administration requires ").append(claims.names.token));
}

std::string id_of_refused(const Claims& claims, const House& house) {
  const bool named = claims.door == Door::services && claims.peer_id.data();
  const auto caller = !named && is_secret(claims.bearer, house.admin_token) ? kAdministrator : std::string_view();
  auto id = core::MessageId::from_key(named ? claims.peer_id : claims.key, caller);
  return (id ? id.value() : core::MessageId::generate()).str();
}

std::string_view bearer_of(std::string_view authorization) {
  static constexpr std::string_view kBearer = "bearer ";
  if (authorization.size() < kBearer.size()) return {};
  for (std::size_t i = 0; i < kBearer.size(); ++i)
    if ((authorization[i] | 0x20) != kBearer[i]) return {};
  return authorization.substr(std::min(authorization.find_first_not_of(' ', kBearer.size()), authorization.size()));
}

void log_failure(runtime::LogSink& log, const Failed& failed, const core::Error& error) {
  if (error.detail.empty() && error.kind != core::ErrorKind::internal && error.kind != core::ErrorKind::unavailable)
    return;
  log.write(failed.own_call ? runtime::LogLevel::debug : runtime::LogLevel::warning, "request failed",
            {{"action", failed.action},
             {"id", error.id.empty() ? failed.id : std::string_view(error.id)},
             {"kind", core::to_string(error.kind)},
             {"message", error.message},
             {"detail", error.detail},
             {"trace", failed.trace.to_traceparent()}});
}

}  // namespace flexi::drivers::wire
