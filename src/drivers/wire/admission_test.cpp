// SPDX-License-Identifier: Apache-2.0
// What becomes of what a caller says, by whichever transport. Each row is a claim, and what holds of the message.
#include "drivers/wire/admission.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/timestamp.hpp"

namespace flexi::drivers::wire {
namespace {

using namespace std::chrono_literals;
using core::Ack;
using core::Via;

constexpr Names kNames{.key = "Key",
                       .peer_id = "Peer-Id",
                       .via = "Via",
                       .ack = "Ack",
                       .accepted_at = "Accepted-At",
                       .message = "the body",
                       .token = "a token"};
constexpr std::string_view kLogin = "eyJhbGciOiJIUzI1NiJ9.e30.x";
const Now kNow{core::from_unix_micros(1'795'000'000'000'000), core::CallContext::Clock::time_point(1000s)};

/// A process with a broker, which strangers reach; and a service alone, which only brokers reach.
const House kBroker{
    .way = Via::grpc, .admin_token = "token", .process_key = "own", .login_tokens = true, .peers = false};
const House kAlone{.way = Via::grpc, .admin_token = "token", .process_key = "own"};

struct Row {
  const char* what;
  Claims claims;
  const char* becomes;  ///< as `tell` has it, or the error
};

template <std::size_t size>
void check(const House& house, const Row (&rows)[size], std::string (*tell)(const Admitted&)) {
  for (auto& row : rows) {
    const auto admitted = admit(row.claims, house, kNow);
    const auto became =
        admitted ? tell(admitted.value())
                 : std::string(core::to_string(admitted.error().kind)) + ": " + admitted.error().message;
    if (admitted) EXPECT_EQ(became, row.becomes) << row.what;
    else EXPECT_THAT(became, testing::StartsWith(row.becomes)) << row.what;
  }
}

std::string tell_caller(const Admitted& admitted) {
  return admitted.context.caller + (admitted.context.bearer.empty() ? "" : "to be asked");
}

TEST(Admission, WhoCalls) {
  check(kBroker,
        {
            {"a stranger", {.names = kNames, .action = "log"}, ""},
            {"the administrator", {.names = kNames, .action = "log", .bearer = "token"}, "admin"},
            {"a wrong token where none is wanted", {.names = kNames, .action = "log", .bearer = "tokem"}, ""},
            {"a wrong token in a queue where none is wanted",
             {.names = kNames, .from = From::queue, .action = "log", .bearer = "tokem"},
             ""},
            {"a user", {.names = kNames, .action = "log", .bearer = kLogin}, "to be asked"},
            {"a user in a queue",
             {.names = kNames, .from = From::queue, .action = "resize", .bearer = kLogin},
             "to be asked"},
            {"nearly a user", {.names = kNames, .action = "log", .bearer = "eyJ.x.y.z"}, ""},
            {"administration from here", {.names = kNames, .from = From::here, .action = "logs.list"}, "admin"},
            {"administration from elsewhere",
             {.names = kNames, .action = "logs.list"},
             "unauthenticated: administration requires a token"},
            {"administration from elsewhere, token",
             {.names = kNames, .action = "logs.list", .bearer = "token"},
             "admin"},
            {"administration with a wrong token",
             {.names = kNames, .from = From::here, .action = "logs.list", .bearer = "tokem"},
             "unauthenticated: the administrator's token is wrong"},
            {"administration with the token's beginning",
             {.names = kNames, .from = From::here, .action = "logs.list", .bearer = "tok"},
             "unauthenticated: the administrator's token is wrong"},
            {"administration with an empty token",
             {.names = kNames, .from = From::here, .action = "logs.list", .bearer = ""},
             "unauthenticated: the administrator's token is wrong"},
            {"administration by a user",
             {.names = kNames, .from = From::here, .action = "users.list", .bearer = kLogin},
             "to be asked"},
            {"administration by a queue",
             {.names = kNames, .from = From::queue, .action = "users.list"},
             "unauthenticated: administration requires a token"},
            {"administration by a queue, token",
             {.names = kNames, .from = From::queue, .action = "users.list", .bearer = "token"},
             "admin"},
            {"administration by a user in a queue",
             {.names = kNames, .from = From::queue, .action = "users.list", .bearer = kLogin},
             "permission_denied: administration through a queue"},
        },
        tell_caller);
}

TEST(Admission, WhoCallsUnderOtherRules) {
  const Claims here{.names = kNames, .from = From::here, .action = "logs.list"},
      elsewhere{.names = kNames, .action = "logs.list"};
  const Claims user{.names = kNames, .from = From::here, .action = "logs.list", .bearer = kLogin},
      empty{.names = kNames, .action = "logs.list", .bearer = ""};
  check({.way = Via::http},
        {{"no token, here", here, "admin"},
         {"no token, elsewhere", elsewhere,
          "permission_denied: administration from another machine requires a token: set FLEXI_ADMIN_TOKEN_FILE"},
         {"no token is nobody's", empty, "unauthenticated"}},
        tell_caller);
  check({.way = Via::http, .admin_token = "token", .token_always = true},
        {{"a token is always wanted", here, "unauthenticated: administration requires a token"}}, tell_caller);
  check(kAlone, {{"nobody asks whose a login's token is", user, "unauthenticated: the administrator's token is wrong"}},
        tell_caller);
}

TEST(Admission, WhereALoginComesFrom) {
  const auto tell = [](const Admitted& admitted) { return admitted.context.client; };
  const std::string long_address(65, '1');
  const Claims login{
      .names = kNames, .door = Door::services, .action = "auth", .address = "192.0.2.1", .client = "203.0.113.66"};
  check(kBroker,
        {{"a stranger does not say it", login, "192.0.2.1"},
         {"this process does",
          {.names = kNames,
           .door = Door::services,
           .action = "auth",
           .process_key = "own",
           .address = "192.0.2.1",
           .client = "203.0.113.66"},
          "203.0.113.66"},
         {"at the broker nobody does",
          {.names = kNames, .action = "auth", .process_key = "own", .address = "192.0.2.1", .client = "203.0.113.66"},
          "192.0.2.1"}},
        tell);
  check(kAlone,
        {{"a broker does", login, "203.0.113.66"},
         {"a broker that says nothing",
          {.names = kNames, .door = Door::services, .action = "auth", .address = "192.0.2.1", .client = ""},
          "192.0.2.1"},
         {"no address",
          {.names = kNames, .door = Door::services, .action = "auth", .address = "192.0.2.1", .client = long_address},
          "192.0.2.1"},
         {"of a login alone",
          {.names = kNames, .door = Door::services, .action = "log", .address = "192.0.2.1", .client = "203.0.113.66"},
          ""}},
        tell);
}

TEST(Admission, UnderWhichId) {
  const auto tell = [](const Admitted& admitted) {
    return (admitted.id.str().size() == 36 ? "new" : admitted.id.str()) + (admitted.id_from_caller ? ", a key" : "");
  };
  check(kBroker,
        {
            {"none", {.names = kNames}, "new"},
            {"a key", {.names = kNames, .key = "k"}, "k, a key"},
            {"a key in the message", {.names = kNames, .own_key = "k"}, "k, a key"},
            {"the same twice", {.names = kNames, .key = "k", .own_key = "k"}, "k, a key"},
            {"two keys",
             {.names = kNames, .key = "k", .own_key = "l"},
             "invalid_argument: Key and the body's id differ: give one"},
            {"an administrator's key", {.names = kNames, .bearer = "token", .key = "k"}, "~admin~k, a key"},
            {"a key that looks so",
             {.names = kNames, .key = "~admin~k"},
             "invalid_argument: Key must not begin with '~'"},
            {"a key that is none", {.names = kNames, .key = "a b"}, "invalid_argument: Key may contain"},
            {"an empty key", {.names = kNames, .own_key = ""}, "invalid_argument: id must not be empty"},
            {"a peer's id is nothing to the broker", {.names = kNames, .peer_id = "p"}, "new"},
            {"a peer's id", {.names = kNames, .door = Door::services, .peer_id = "p"}, "p"},
            {"a peer's id of a key", {.names = kNames, .door = Door::services, .key = "k", .peer_id = "p"}, "p, a key"},
            {"a key past the broker", {.names = kNames, .door = Door::services, .key = "k"}, "k, a key"},
            {"an administrator's id of a stranger",
             {.names = kNames, .door = Door::services, .peer_id = "~admin~k"},
             "invalid_argument: Peer-Id must not begin with '~'"},
            {"an administrator's id",
             {.names = kNames, .door = Door::services, .bearer = "token", .peer_id = "~admin~k"},
             "~admin~k"},
            {"the id that a queue knows it by", {.names = kNames, .from = From::queue, .peer_id = "q"}, "q"},
            {"a key in a queue", {.names = kNames, .from = From::queue, .key = "k", .peer_id = "q"}, "k, a key"},
            {"an administrator's, queued by a broker",
             {.names = kNames, .door = Door::services, .from = From::queue, .peer_id = "~admin~k"},
             "~admin~k"},
        },
        tell);
}

TEST(Admission, ByWhichWay) {
  const auto tell = [](const Admitted& admitted) { return std::string(core::to_string(admitted.via)); };
  constexpr const char* kWrong = "invalid_argument: Via must be one of auto, inproc, http, rpc, grpc, amqp";
  check(kBroker,
        {
            {"nothing is wished", {.names = kNames}, "auto"},
            {"a wish", {.names = kNames, .via = "rpc"}, "rpc"},
            {"a wish in the message", {.names = kNames, .own_via = Via::amqp}, "amqp"},
            {"two wishes",
             {.names = kNames, .via = "rpc", .own_via = Via::amqp},
             "invalid_argument: Via and the body's via differ: give one"},
            {"no way", {.names = kNames, .via = "pigeon"}, kWrong},
            {"past the broker: the way that it came", {.names = kNames, .door = Door::services}, "grpc"},
            {"a stranger does not say by which", {.names = kNames, .door = Door::services, .via = "amqp"}, "grpc"},
            {"nor is he corrected", {.names = kNames, .door = Door::services, .via = "pigeon"}, "grpc"},
            {"this process does",
             {.names = kNames, .door = Door::services, .process_key = "own", .via = "amqp"},
             "amqp"},
            {"and is corrected",
             {.names = kNames, .door = Door::services, .process_key = "own", .via = "pigeon"},
             kWrong},
        },
        tell);
  check(kAlone,
        {{"a broker does", {.names = kNames, .door = Door::services, .via = "http"}, "http"},
         {"auto is no way", {.names = kNames, .door = Door::services, .via = "auto"}, "grpc"}},
        tell);
}

TEST(Admission, WhatTheAnswerMeans) {
  const auto tell = [](const Admitted& admitted) {
    return std::string(admitted.ack ? core::to_string(*admitted.ack) : "the action's");
  };
  check(kBroker,
        {{"nothing is said", {.names = kNames}, "the action's"},
         {"beside the message", {.names = kNames, .ack = "stored"}, "stored"},
         {"in the message", {.names = kNames, .own_ack = Ack::accepted}, "accepted"},
         {"past the broker", {.names = kNames, .door = Door::services, .ack = "stored"}, "stored"},
         {"both",
          {.names = kNames, .ack = "stored", .own_ack = Ack::accepted},
          "invalid_argument: Ack and the body's ack differ: give one"},
         {"neither", {.names = kNames, .ack = "perhaps"}, "invalid_argument: Ack must be accepted or stored"}},
        tell);
}

TEST(Admission, WhenItWasAcceptedAndWhereItHasBeen) {
  const auto tell = [](const Admitted& admitted) {
    const auto micros = core::to_unix_micros(admitted.accepted_at);
    return (admitted.accepted_at == kNow.wall ? "now" : std::to_string(micros)) +
           (admitted.context.hops.empty() ? "" : " " + admitted.context.hops);
  };
  constexpr const char* kWrong =
      "invalid_argument: Accepted-At must be an RFC 3339 time such as 2026-11-24T09:30:00Z, or microseconds since 1970";
  const std::string long_hops(core::CallContext::kMaxHopsBytes + 1, 'x');
  const auto said = [](Door door, std::string_view process_key, std::string_view bearer, From from = From::elsewhere) {
    return Claims{.names = kNames,
                  .door = door,
                  .from = from,
                  .action = "log",
                  .bearer = bearer,
                  .process_key = process_key,
                  .accepted_at_micros = 7,
                  .hops = "broker>amqp@1"};
  };
  check(kBroker,
        {
            {"a stranger at the broker", said(Door::broker, {}, {}), "now"},
            {"an administrator there", said(Door::broker, "own", "token"), "now"},
            {"a stranger past it", said(Door::services, {}, {}), "now"},
            {"an empty proof", said(Door::services, "", ""), "now"},
            {"a wrong proof", said(Door::services, "owm", "tokem"), "now"},
            {"this process", said(Door::services, "own", {}), "7 broker>amqp@1"},
            {"an administrator", said(Door::services, {}, "token"), "7 broker>amqp@1"},
            {"a queue knows when it was put there", said(Door::broker, {}, {}, From::queue), "7"},
            {"a stranger's nonsense", {.names = kNames, .door = Door::services, .accepted_at = "yesterday"}, "now"},
        },
        tell);
  check(kAlone,
        {
            {"a broker", said(Door::services, {}, {}), "7 broker>amqp@1"},
            {"a broker's queue", said(Door::services, {}, {}, From::queue), "7 broker>amqp@1"},
            {"nothing is said", {.names = kNames, .door = Door::services}, "now"},
            {"a text", {.names = kNames, .door = Door::services, .accepted_at = "1970-01-01T00:00:01Z"}, "1000000"},
            {"a number as text", {.names = kNames, .door = Door::services, .accepted_at = "12"}, "12"},
            {"in the time to come",
             {.names = kNames, .door = Door::services, .accepted_at = "2199-01-01T00:00:00Z"},
             "now"},
            {"in the time to come, as number",
             {.names = kNames, .door = Door::services, .accepted_at_micros = 7'000'000'000'000'000},
             "now"},
            {"no time", {.names = kNames, .door = Door::services, .accepted_at = "yesterday"}, kWrong},
            {"an empty one", {.names = kNames, .door = Door::services, .accepted_at = ""}, kWrong},
            {"before all", {.names = kNames, .door = Door::services, .accepted_at_micros = -1}, kWrong},
            {"beyond the clock", {.names = kNames, .door = Door::services, .accepted_at = "99999999999999999"}, kWrong},
            {"hops beyond the limit", {.names = kNames, .door = Door::services, .hops = long_hops}, "now"},
            {"hops that are none", {.names = kNames, .door = Door::services, .hops = "a\nb@1"}, "now"},
        },
        tell);
}

TEST(Admission, HowLongItMayTake) {
  const auto tell = [](const Admitted& admitted) {
    return admitted.context.has_deadline() ? std::to_string((admitted.context.deadline - kNow.steady) / 1s) + " s"
                                           : "for ever";
  };
  constexpr const char* kOver = "deadline_exceeded: the request's deadline passed before it was handled";
  check(kBroker,
        {{"nothing is said", {.names = kNames}, "10 s"},
         {"a time", {.names = kNames, .timeout = 20s}, "20 s"},
         {"more than may be", {.names = kNames, .timeout = std::chrono::milliseconds::max()}, "60 s"},
         {"none", {.names = kNames, .timeout = 0s}, kOver},
         {"the transport's own", {.names = kNames, .latest = kNow.steady + 30s}, "30 s"},
         {"both", {.names = kNames, .timeout = 40s, .latest = kNow.steady + 30s}, "30 s"},
         {"it is over", {.names = kNames, .latest = kNow.steady}, kOver},
         {"a tail", {.names = kNames, .from = From::here, .action = "logs.tail", .timeout = 1s}, "for ever"},
         {"a tail that its transport ends",
          {.names = kNames, .from = From::here, .action = "logs.tail", .latest = kNow.steady + 30s},
          "30 s"}},
        tell);
}

TEST(Admission, ABrokerOfThisProcessTellsItsOwnCallerWhatFailed) {
  const auto tell = [](const Admitted& admitted) { return std::string(admitted.own_call ? "own" : "another's"); };
  const Claims own{.names = kNames, .door = Door::services, .process_key = "own", .peer_id = "p"},
      stranger{.names = kNames, .door = Door::services, .peer_id = "p"};
  check(kBroker, {{"its own call", own, "own"}, {"a stranger's", stranger, "another's"}}, tell);
  check(kAlone, {{"another process's", own, "another's"}}, tell);
}

TEST(Admission, ARefusedMessageHasAnId) {
  const auto is_new = testing::SizeIs(36);
  EXPECT_EQ(id_of_refused({.names = kNames, .key = "k", .peer_id = "p"}, kBroker), "k");
  EXPECT_EQ(id_of_refused({.names = kNames, .bearer = "token", .key = "k"}, kBroker), "~admin~k");
  EXPECT_EQ(id_of_refused({.names = kNames, .door = Door::services, .key = "k", .peer_id = "p"}, kBroker), "p");
  EXPECT_THAT(id_of_refused({.names = kNames}, kBroker), is_new);
  EXPECT_THAT(id_of_refused({.names = kNames, .key = "a b"}, kBroker), is_new);
  EXPECT_THAT(id_of_refused({.names = kNames, .door = Door::services, .peer_id = "~admin~k"}, kBroker), is_new);
}

TEST(Admission, ASchemeHasNoCase) {
  for (auto good : {"Bearer x", "bearer x", "BEARER x"}) EXPECT_EQ(bearer_of(good), "x") << good;
  for (auto other : {"", "Bearer", "Basic x", "Bearerx"}) EXPECT_EQ(bearer_of(other).data(), nullptr) << other;
  EXPECT_NE(bearer_of("Bearer ").data(), nullptr) << "an empty token is a wrong one";
}

/// Says which of them it is.
class Somebody final : public core::Handler {
  core::awaitable<core::Result<core::Reply>> handle(core::Request, core::CallContext) override {
    co_return core::Reply{};
  }
};

TEST(Admission, WhoAnswers) {
  Somebody broker, services;
  const Handlers both{&broker, &services}, only_broker{.broker = &broker}, only_services{.services = &services};
  for (auto action : {"log", "auth", "mail"}) {
    EXPECT_EQ(&both.handler_of(action), &services) << action;
    EXPECT_EQ(both.door_to(action), Door::services) << action;
  }
  EXPECT_EQ(&both.handler_of("resize"), &broker) << "what no service owns";
  EXPECT_EQ(both.door_to("resize"), Door::broker);
  EXPECT_EQ(&both.handler_of("logs.list"), &broker);
  const std::string added[] = {"notify"};
  EXPECT_EQ((Handlers{&broker, &services, added}.door_to("notify")), Door::services)
      << "a service that the contract does not have";
  for (auto action : {"log", "resize", "logs.list"}) {
    EXPECT_EQ(&only_broker.handler_of(action), &broker) << action;
    EXPECT_EQ(only_broker.door_to(action), Door::broker) << action;
    EXPECT_EQ(&only_services.handler_of(action), &services) << action;
    EXPECT_EQ(only_services.door_to(action), Door::services) << action;
  }
}

}  // namespace
}  // namespace flexi::drivers::wire
