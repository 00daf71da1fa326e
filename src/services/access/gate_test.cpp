// SPDX-License-Identifier: Apache-2.0
#include "services/access/gate.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "runtime/async/shards.hpp"
#include "services/access/due_check.hpp"

namespace flexi::services::access {
namespace {

using core::ErrorKind;

class Scripted final : public core::Handler {
 public:
  std::vector<core::Request> requests{};
  std::vector<core::CallContext> contexts{};
  core::Result<std::string> data = std::string("{}");

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    requests.push_back(std::move(request));
    contexts.push_back(std::move(context));
    if (!data) co_return data.error();
    core::Reply reply;
    reply.data = data.value();
    co_return reply;
  }
};

struct TokenGateTest : testing::Test {
  runtime::Shards shards{1};
  Scripted inner, accounts;
  runtime::Metrics metrics;
  Policy policy{.mode = Mode::development, .rules = {{"resize", {.users = true, .keys = true}}}};
  Credentials::Clock::time_point now = Credentials::Clock::now();
  Credentials credentials{&accounts, [this] { return now; }};
  Refusals refusals{runtime::LogSink::none(), metrics};
  DelayQuota delays;
  Gate gate{inner, [this]() -> const Policy& { return policy; }, credentials, refusals, delays};
  bool has_idempotency_key = false;
  core::Timestamp deliver_at{};

  core::Result<core::Reply> call(std::string action, std::string bearer, std::string caller = "") {
    core::Request request;
    request.action = std::move(action);
    request.payload = core::Json{};
    request.id_from_caller = has_idempotency_key;
    core::CallContext context;
    context.bearer = std::move(bearer);
    context.caller = std::move(caller);
    request.deliver_at = deliver_at;
    return run(gate, std::move(request), std::move(context));
  }

  core::Result<core::Reply> release(std::string hops) {
    DueCheck due{inner, [this]() -> const Policy& { return policy; }, credentials, DueCheck::Delayed::marked};
    return run(due, {.id = {}, .action = "resize", .payload = core::Json{}}, {.caller = "user:7:a@b staff", .hops = std::move(hops)});
  }

  core::Result<core::Reply> run(core::Handler& handler, core::Request request, core::CallContext context) {
    core::Result<core::Reply> result = core::internal("not run");
    shards.run([](core::Handler& g, core::Request r, core::CallContext c, core::Result<core::Reply>& out) -> core::awaitable<void> {
      out = co_await g.handle(std::move(r), std::move(c));
    }(handler, std::move(request), std::move(context), result));
    return result;
  }
};

TEST_F(TokenGateTest, WhatNeedsNoTokenGoesOnWithoutAsking) {
  for (auto action : {"log", "auth", "mail"}) EXPECT_TRUE(call(action, "eyJ.x.y")) << action;
  EXPECT_TRUE(call("users.list", "", "admin"));
  EXPECT_TRUE(call("resize", "", "admin"));
  EXPECT_EQ(inner.requests.size(), 5u);
  EXPECT_TRUE(accounts.requests.empty());
  for (auto& context : inner.contexts) EXPECT_TRUE(context.bearer.empty()) << "a token goes no further";
}

TEST_F(TokenGateTest, NothingIsAdministeredWithoutACaller) {
  EXPECT_EQ(call("users.delete", "").error().kind, ErrorKind::unauthenticated);
  EXPECT_EQ(call("resize", "").error().kind, ErrorKind::unauthenticated);
  EXPECT_TRUE(inner.requests.empty());
}

TEST_F(TokenGateTest, AnAdministratorsTokenAdministers) {
  accounts.data = std::string(R"({"id":1,"email":"a@b","administrator":true})");
  EXPECT_TRUE(call("users.delete", "eyJ.x.y"));
  EXPECT_EQ(accounts.requests.at(0).payload.get<core::Json>().text, R"({"token":"eyJ.x.y"})");
  EXPECT_EQ(inner.contexts.at(0).caller, "admin");
  EXPECT_TRUE(inner.contexts.at(0).bearer.empty());
}

TEST_F(TokenGateTest, AUsersTokenOpensWhatIsProtectedAlone) {
  for (auto account : {R"({"id":7,"administrator":false})", "{}", "[]", R"({"id":7,"administrator":"yes"})", R"({"id":7,"email":"é %@b","administrator":1})"}) {
    accounts.data = std::string(account);
    EXPECT_EQ(call("users.list", "eyJ.x.y").error().kind, ErrorKind::permission_denied) << account;
  }
  EXPECT_TRUE(inner.requests.empty());
  EXPECT_TRUE(call("resize", "eyJ.x.y"));
  EXPECT_EQ(inner.contexts.at(0).caller, "user:7:%C3%A9%20%25@b") << "a user is no administrator behind the gate";
}

TEST_F(TokenGateTest, ATokenThatIsNotValidOpensNothing) {
  accounts.data = core::unauthenticated("the token is not valid");
  for (auto action : {"users.list", "resize"}) EXPECT_EQ(call(action, "eyJ.x.y").error().message, "the token is not valid");
  accounts.data = core::unavailable("nobody is there");
  EXPECT_EQ(call("resize", "eyJ.x.y").error().kind, ErrorKind::unavailable);
  EXPECT_THAT(call("resize", "eyJ.x.y").error().message, testing::HasSubstr("token"));
  EXPECT_TRUE(inner.requests.empty());
}

TEST_F(TokenGateTest, WhoAsksAboutHimselfNeedNotRepeatHisToken) {
  EXPECT_TRUE(call("me.get", "eyJ.x.y"));
  EXPECT_EQ(inner.requests.at(0).payload.get<core::Json>().text, R"({"token":"eyJ.x.y"})");
  EXPECT_TRUE(call("me.get", ""));
  EXPECT_EQ(inner.requests.at(1).payload.get<core::Json>().text, "{}");
}

TEST_F(TokenGateTest, AnOpenActionOutlastsTheAuthenticationServiceUnlessARepeatCouldBeDoubled) {
  accounts.data = core::unavailable("down");
  EXPECT_TRUE(call("blur", "eyJ.x.y"));
  has_idempotency_key = true;
  EXPECT_EQ(call("blur", "eyJ.x.y").error().kind, ErrorKind::unavailable);
  accounts.data = core::unauthenticated("expired");
  EXPECT_TRUE(call("blur", "eyJ.x.y"));
  for (auto& context : inner.contexts) EXPECT_EQ(context.caller, "");
}

TEST_F(TokenGateTest, AKeyIsCachedForItsLifetimeAndNoLonger) {
  accounts.data = std::string(R"({"name":"shop","actions":["resize"]})");
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(call("resize", "fxk_1"));
  EXPECT_EQ(accounts.requests.size(), 1u);
  EXPECT_EQ(inner.contexts.back().caller, "key:shop");
  accounts.data = core::unavailable("down");
  EXPECT_FALSE(call("resize", "fxk_2"));
  now += Credentials::kKeyLifetime / 2;
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(call("resize", "fxk_1"));
  EXPECT_EQ(accounts.requests.size(), 3u) << "one request refreshes it";
  now += Credentials::kKeyLifetime / 2;
  EXPECT_EQ(call("resize", "fxk_1").error().kind, ErrorKind::unavailable);
}

TEST_F(TokenGateTest, ARevokedKeyStaysRefused) {
  accounts.data = std::string(R"({"name":"shop","actions":["resize"]})");
  EXPECT_TRUE(call("resize", "fxk_1"));
  accounts.data = core::unauthenticated("revoked");
  now += Credentials::kKeyLifetime / 2;
  for (auto action : {"resize", "resize", "log"}) EXPECT_EQ(call(action, "fxk_1").error().kind, ErrorKind::unauthenticated);
}

TEST_F(TokenGateTest, ADelayedRequestKeepsItsStoredMark) {
  deliver_at = std::chrono::system_clock::now() + std::chrono::hours(1);
  accounts.data = std::string(R"({"name":"shop","actions":["resize"]})");
  EXPECT_TRUE(call("resize", "fxk_1"));
  EXPECT_EQ(inner.contexts.at(0).hops, "delayed@-1");
  policy.rules["resize"] = {.local = true, .keys = true};
  accounts.data = std::string(R"({"id":7,"email":"a@b"})");
  EXPECT_EQ(release("delayed@-1 broker@5").error().kind, ErrorKind::permission_denied);
  EXPECT_TRUE(release("delayed-locally@-1 broker@5"));
  EXPECT_EQ(inner.contexts.back().hops, "broker@5");
}

TEST_F(TokenGateTest, ADueRequestWaitsWhileItsCallerCannotBeChecked) {
  // The last is what an authentication service of 0.6.0 answers.
  for (const auto& error : {core::deadline_exceeded("late"), core::unauthenticated("no"), core::unimplemented("no")}) {
    accounts.data = error;
    EXPECT_TRUE(core::is_untaken(release("delayed@-1 broker@5").error())) << error.message;
  }
  EXPECT_TRUE(inner.requests.empty());
  EXPECT_TRUE(release("broker@5")) << "it was not delayed";
}

TEST(DelayQuota, ARequestCountsUntilItIsDue) {
  const core::Timestamp now{std::chrono::hours(1)}, due{std::chrono::hours(2)}, later{std::chrono::hours(3)};
  DelayQuota quota;
  EXPECT_TRUE(quota.reserve({"remind", "user:7:a@b", due}, 1, now));
  EXPECT_FALSE(quota.reserve({"remind", "user:7:new@b staff", later}, 1, now));
  EXPECT_TRUE(quota.reserve({"remind", "user:8:c@b", later}, 1, now));
  EXPECT_TRUE(quota.reserve({"remind", "user:7:a@b", later}, 1, due));
  quota.release({"remind", "user:7:a@b", later});
  EXPECT_TRUE(quota.reserve({"remind", "user:7:a@b", later}, 1, due));
  EXPECT_FALSE(quota.reserve({"remind", "user:8:c@b", later}, 1, due));
}

}  // namespace
}  // namespace flexi::services::access
