// SPDX-License-Identifier: Apache-2.0
#include "transports/http/hooks.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "drivers/wire/content.hpp"
#include "runtime/text/base64.hpp"
#include "tests/support/folder_test.hpp"
#include "transports/driver_names.hpp"
#include "transports/http/client_codec.hpp"

namespace flexi::transports::http {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using Headers = std::map<std::string, std::string, std::less<>>;

HeaderOf in(Headers headers) {
  return [headers = std::move(headers)](std::string_view name) {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : std::string_view(found->second);
  };
}

struct Signed {
  HookKind kind;
  std::string key;
  Headers headers;
  std::string body;
  std::time_t at;
};

// What the providers themselves give as examples.
const Signed kGithub{
    HookKind::github,
    "It's a Secret to Everybody",
    {{"X-Hub-Signature-256", "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"}},
    "Hello, World!",
    0};
const Signed kSlack{HookKind::slack,
                    "8f742231b10e8888abcd99yyyzzz85a5",
                    {{"X-Slack-Request-Timestamp", "1531420618"},
                     {"X-Slack-Signature", "v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503"}},
                    "token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V&"
                    "channel_name=foobar&user_id=U2CERLKJA&user_name="
                    "roadrunner&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com%2Fcommands%"
                    "2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN"
                    "&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c",
                    1531420618};
const Signed kStandard{HookKind::standard,
                       *runtime::base64_decode_any("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"),
                       {{"webhook-id", "msg_p5jXN8AQM9LWM0D4loKWxJek"},
                        {"webhook-timestamp", "1614265330"},
                        {"webhook-signature", "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="}},
                       R"({"test": 2432232314})",
                       1614265330};

TEST(Signature, OfEveryProviderIsTakenAndNoOther) {
  for (auto& [kind, key, headers, body, at] : {kGithub, kSlack, kStandard}) {
    const auto check = [&, k = kind,
                        &h = headers](const std::vector<std::string>& keys, std::string_view text, std::time_t now) {
      return check_signature(k, keys, in(h), text, now);
    };
    EXPECT_TRUE(check({key}, body, at)) << check({key}, body, at).error().message;
    EXPECT_TRUE(check({"the new one", key}, body, at)) << "while it is changed";
    EXPECT_FALSE(check({"another"}, body, at));
    EXPECT_FALSE(check({key}, body + " ", at));
    EXPECT_FALSE(check({}, body, at));
    if (at == 0) continue;
    EXPECT_TRUE(check({key}, body, at + 299));
    EXPECT_THAT(check({key}, body, at + 301).error().message, HasSubstr("more than 5 minutes"));
    EXPECT_FALSE(check({key}, body, at - 301));
  }
}

TEST(Signature, OfStripeMayBeOneOfSeveral) {
  // HMAC-SHA256 of "1492774577.{}" under "whsec_test".
  const std::string right = "0d0602f6611bd2252dd4b74b58a4528355a7380639a15e6cc21e3059d56d5b8b";
  const auto check = [](const std::string& list, std::time_t now) {
    return check_signature(HookKind::stripe, {"whsec_test"}, in({{"Stripe-Signature", list}}), "{}", now);
  };
  EXPECT_TRUE(check("t=1492774577,v1=00,v1=" + right + ",v0=1", 1492774577));
  EXPECT_TRUE(check("t=1492774577,v1=" + right, 1492774577 - 3600)) << "a clock of ours that is late";
  EXPECT_FALSE(check("t=1492774577,v1=" + right, 1492774577 + 301));
  EXPECT_FALSE(check("t=1492774578,v1=" + right, 1492774577));
  EXPECT_FALSE(check("t=1492774577,v0=" + right, 1492774577)) << "of Stripe's tests alone";
  EXPECT_THAT(check("", 0).error().message, HasSubstr("Stripe-Signature is missing"));
}

class HooksTest : public tests::FolderTest {
 protected:
  std::string file(const std::string& name, const std::string& text) {
    std::ofstream(folder_ + "/" + name) << text;
    return folder_ + "/" + name;
  }
};

TEST_F(HooksTest, MakesAMessageOfWhatCame) {
  Hooks hooks;
  ASSERT_TRUE(hooks.replace({{"orders", "github", file("github", kGithub.key + "\n")}}));
  auto headers = kGithub.headers;
  headers["Content-Type"] = "text/plain";
  headers["X-GitHub-Delivery"] = "72d3162e";
  headers["X-GitHub-Event"] = "push";
  const auto call = hooks.read("orders", in(headers), kGithub.body, 0);
  ASSERT_TRUE(call) << call.error().message;
  EXPECT_EQ(call.value().request.id.str(), "72d3162e");
  EXPECT_EQ(call.value().request.via, core::Via::amqp);
  EXPECT_EQ(call.value().request.ack, core::Ack::accepted);
  const auto content = content_of(call.value().request.payload.get<core::Json>()).value();
  EXPECT_EQ(content, (Content{.bytes = kGithub.body, .type = "text/plain", .headers = {{"event", "push"}}}));
  EXPECT_EQ(hooks.read("others", in(headers), kGithub.body, 0).error().kind, core::ErrorKind::not_found);
  headers.erase("X-GitHub-Delivery");
  EXPECT_EQ(hooks.read("orders", in(headers), kGithub.body, 0).error().kind, core::ErrorKind::invalid_argument);
}

TEST_F(HooksTest, ARequestWithoutAnIdIsKnownByItsSignature) {
  Hooks hooks;
  ASSERT_TRUE(hooks.replace({{"commands", "slack", file("slack", kSlack.key)}}));
  const auto first = hooks.read("commands", in(kSlack.headers), kSlack.body, kSlack.at),
             again = hooks.read("commands", in(kSlack.headers), kSlack.body, kSlack.at + 60);
  ASSERT_TRUE(first && again) << first.error().message;
  EXPECT_EQ(first.value().request.id, again.value().request.id);
}

TEST_F(HooksTest, AFileThatCantBeUsedIsNamed) {
  const std::pair<HookOptions, const char*> table[] = {
      {{"a", "github", folder_ + "/none"}, "/none"},
      {{"a", "github", file("empty", "\n")}, "contains no secret"},
      {{"a", "github", file("three", "1\n2\n3\n")}, "or two during a rotation"},
      {{"a", "standard", file("text", "whsec_no base64!")}, "echo whsec_$(openssl rand -base64 32)"}};
  for (auto& [options, message] : table) {
    Hooks hooks;
    const auto taken = hooks.replace({options});
    ASSERT_FALSE(taken);
    EXPECT_THAT(taken.error().message, AllOf(HasSubstr("actions.a.hook_secret_file: "), HasSubstr(message)));
  }
}

TEST_F(HooksTest, ASecretLosesOnlyItsPadding) {
  const auto secrets = Secrets::open(file("padded", " \tone \r\n\r\n\ftwo\v\n"), Secrets::Form::text).value();
  EXPECT_THAT(*secrets->keys(), testing::ElementsAre("one", "\ftwo\v"));
}

TEST_F(HooksTest, AWebhookGetsTheMessageItselfAndIsBelievedByItsReceiver) {
  PeerHeader peer{.host = "erp", .target = "/in", .webhook = true};
  peer.secrets =
      Secrets::open(file("standard", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\nwhsec_bmV3\n"), Secrets::Form::standard)
          .value();
  core::Request request;
  request.id = core::MessageId::parse("m.1").value();
  request.action = "orders@https://erp/in";
  request.payload =
      payload_of({.bytes = std::string("a;b\0c\r\n", 7),
                  .type = "text/csv",
                  .key = "customer 7",
                  .headers = {{"trace", "17"},
                              {"Host", "evil"},
                              {"webhook-id", "other"},
                              {"a b", "1"},
                              {"line", "1\r\nX-Evil: 1"}}});
  std::string wire;
  ASSERT_TRUE(append_webhook(wire, peer, request, {}));
  for (auto* line : {"POST /in HTTP/1.1\r\nHost: erp\r\n", "Content-Type: text/csv\r\n", "Content-Length: 7\r\n",
                     "webhook-id: m%2E1\r\n", "X-Flexi-Id: m.1\r\n", "trace: 17\r\n", "X-Flexi-Key: customer 7\r\n",
                     "X-Flexi-Action: orders\r\n"})
    EXPECT_THAT(wire, HasSubstr(line));
  for (auto* text : {"evil", "Evil", "other", "a b"}) EXPECT_THAT(wire, Not(HasSubstr(text)));
  EXPECT_TRUE(wire.ends_with(std::string("\r\n\r\na;b\0c\r\n", 11)));
  const auto value = [&wire](const std::string& name) {
    const auto begin = wire.find(name + ": ") + name.size() + 2;
    return wire.substr(begin, wire.find("\r\n", begin) - begin);
  };
  const Headers headers{{"webhook-id", "m%2E1"},
                        {"webhook-timestamp", value("webhook-timestamp")},
                        {"webhook-signature", value("webhook-signature")}};
  for (auto key : {"MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "bmV3"})
    EXPECT_TRUE(check_signature(HookKind::standard, {*runtime::base64_decode_any(key)}, in(headers),
                                std::string_view("a;b\0c\r\n", 7), std::time(nullptr)))
        << key;
}

}  // namespace
}  // namespace flexi::transports::http
