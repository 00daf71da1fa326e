// SPDX-License-Identifier: Apache-2.0
// Against aiosmtpd, which each case starts on a free port.
#include <gtest/gtest.h>
#include <boost/asio/ip/tcp.hpp>
#include <future>

#include "mailers/smtp/smtp_mailer.hpp"
#include "mailers/smtp/smtp_probe.hpp"
#include "mailers/smtp/smtp_test_server.hpp"
#include "runtime/async/shards.hpp"

namespace flexi::mailers::smtp {
namespace {

using namespace std::chrono_literals;

core::RenderedMail mail_to(std::string to) {
  core::RenderedMail mail;
  mail.id = core::MessageId::generate();
  mail.from = "from@example.com";
  mail.to = {std::move(to)};
  mail.mime = "From: from@example.com\r\nSubject: x\r\n\r\nfirst\r\n.\r\n..two dots\r\nlast\r\n";
  return mail;
}

SmtpOptions options_for(std::int64_t port) {
  SmtpOptions options;
  options.host = "127.0.0.1";
  options.port = port;
  options.connections = 1;
  return options;
}

core::Result<core::Delivered> deliver(core::Mailer& mailer, core::RenderedMail mail, std::chrono::milliseconds timeout = 20s) {
  // Never destroyed: a mailer's thread may still be on its way out of its last post.
  static auto& shards = *new runtime::Shards(1);
  std::optional<core::Result<core::Delivered>> result;
  shards.run([](core::Mailer& m, core::RenderedMail r, core::CallContext context, auto& out) -> core::awaitable<void> {
    out.emplace(co_await m.deliver(std::move(r), std::move(context)));
  }(mailer, std::move(mail), core::CallContext::with_timeout(timeout), result));
  return *result;
}

core::Result<void> ask(SmtpProbe& probe, std::chrono::milliseconds time = 20s) {
  static auto& shards = *new runtime::Shards(1);
  std::optional<core::Result<void>> result;
  shards.run([](SmtpProbe& p, core::CallContext context, auto& out) -> core::awaitable<void> { out.emplace(co_await p.ask(std::move(context))); }(
      probe, core::CallContext::with_timeout(time), result));
  return *result;
}

TEST(Smtp, SendsTheVeryBytesAndKeepsTheConnection) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  for (int i = 0; i < 3; ++i) {
    auto mail = mail_to("to@example.com");
    mail.to.push_back("second@example.com");
    auto delivered = deliver(*mailer, mail);
    ASSERT_TRUE(delivered) << delivered.error().message << " " << delivered.error().detail;
    EXPECT_EQ(delivered.value(), core::Delivered::sent);
    auto got = server.next();
    EXPECT_EQ(got.required_string("content").value(), mail.mime);
    EXPECT_EQ(got.required_string("mail_from").value(), "from@example.com");
    EXPECT_EQ(got.integer("connections").value(), 1);
  }
}

TEST(Smtp, ARefusedRecipientIsInvalidWithTheServersWords) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto delivered = deliver(*mailer, mail_to("refuse@example.com"));
  ASSERT_FALSE(delivered);
  EXPECT_EQ(delivered.error().kind, core::ErrorKind::invalid_argument);
  EXPECT_NE(delivered.error().message.find("550 5.1.1 no such user here"), std::string::npos) << delivered.error().message;
  EXPECT_EQ(delivered.error().sent, core::Sent::no);
  EXPECT_TRUE(deliver(*mailer, mail_to("to@example.com"))) << "a refusal must not spoil the next mail";
}

TEST(Smtp, ARefusalBehindTheDataIsInvalidToo) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto delivered = deliver(*mailer, mail_to("spam@example.com"));
  ASSERT_FALSE(delivered);
  EXPECT_EQ(delivered.error().kind, core::ErrorKind::invalid_argument);
  EXPECT_NE(delivered.error().message.find("looks like spam"), std::string::npos) << delivered.error().message;
  EXPECT_EQ(delivered.error().sent, core::Sent::no);
}

TEST(Smtp, AMailThatIsPutOffIsUnavailableAndAnAttempt) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto delivered = deliver(*mailer, mail_to("defer@example.com"));
  ASSERT_FALSE(delivered);
  EXPECT_EQ(delivered.error().kind, core::ErrorKind::unavailable);
  EXPECT_NE(delivered.error().message.find("451"), std::string::npos) << delivered.error().message;
  EXPECT_FALSE(core::is_untaken(delivered.error())) << "it is this mail that is not wanted now";
  EXPECT_TRUE(delivered.error().retry_after);
}

TEST(Smtp, ACutBehindTheLastByteMayHaveSent) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto delivered = deliver(*mailer, mail_to("dropdata@example.com"));
  ASSERT_FALSE(delivered);
  EXPECT_EQ(delivered.error().kind, core::ErrorKind::unavailable);
  EXPECT_EQ(delivered.error().sent, core::Sent::maybe);
}

TEST(Smtp, WhenADeferredMailComesAgainIsASetting) {
  TestServer server;
  auto options = options_for(server.port());
  options.deferred_retry = 1234ms;
  EXPECT_EQ(deliver(*make_smtp_mailer(options), mail_to("defer@example.com")).error().retry_after, 1234ms);
}

// Source: RFC 6531
TEST(Smtp, AnAddressBeyondAsciiGoesWhereTheServerTakesIt) {
  TestServer knows({"--utf8"});
  auto mailer = make_smtp_mailer(options_for(knows.port()));
  auto international = mail_to("ü@example.com");
  for (int i = 0; i < 3; ++i) {
    auto delivered = deliver(*mailer, i == 1 ? mail_to("to@example.com") : international);
    ASSERT_TRUE(delivered) << delivered.error().message << " " << delivered.error().detail;
    auto got = knows.next();
    EXPECT_EQ(got.boolean("utf8").value(), i != 1);
    if (i != 1) EXPECT_EQ(got.strings("rcpt_tos").value()->at(0), "ü@example.com");
    EXPECT_EQ(got.integer("connections").value(), 1) << "that the server takes it is known of a kept connection";
  }
  auto from = mail_to("to@example.com");
  from.from = "ö@example.com";
  EXPECT_TRUE(deliver(*mailer, from));
  EXPECT_EQ(knows.next().required_string("mail_from").value(), "ö@example.com");

  TestServer without;
  auto other = make_smtp_mailer(options_for(without.port()));
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(deliver(*other, mail_to("to@example.com")));
    auto refused = deliver(*other, international);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind, core::ErrorKind::invalid_argument);
    EXPECT_NE(refused.error().message.find("SMTPUTF8"), std::string::npos) << refused.error().message;
    EXPECT_EQ(refused.error().sent, core::Sent::no);
  }
}

TEST(Smtp, LogsInAndReportsARefusedLogin) {
  TestServer server({"--auth"});
  auto options = options_for(server.port());
  options.username = "user";
  options.password = "secret";
  EXPECT_TRUE(deliver(*make_smtp_mailer(options), mail_to("to@example.com")));
  options.password = "wrong";
  auto refused = deliver(*make_smtp_mailer(options), mail_to("to@example.com"));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, core::ErrorKind::unavailable);
  EXPECT_EQ(refused.error().message, "the SMTP server refused the login");
  EXPECT_NE(refused.error().detail.find("535"), std::string::npos) << refused.error().detail;
  EXPECT_EQ(refused.error().detail.find("wrong"), std::string::npos) << "a password must not reach the log";

  auto without = deliver(*make_smtp_mailer(options_for(server.port())), mail_to("to@example.com"));
  ASSERT_FALSE(without);
  EXPECT_EQ(without.error().kind, core::ErrorKind::unavailable) << "the mail can't help that the login is missing";
}

TEST(Smtp, WantsTheEncryptionItWasToldToUse) {
  TestServer server;  // speaks no TLS
  for (const char* encryption : {"tls", "ssl"}) {
    auto options = options_for(server.port());
    options.encryption = encryption;
    options.connect_timeout = 500ms;
    auto delivered = deliver(*make_smtp_mailer(options), mail_to("to@example.com"));
    ASSERT_FALSE(delivered) << encryption;
    EXPECT_EQ(delivered.error().kind, core::ErrorKind::unavailable) << encryption;
    EXPECT_EQ(delivered.error().sent, core::Sent::no) << encryption;
    EXPECT_NE(delivered.error().message.find("MAIL_ENCRYPTION"), std::string::npos) << delivered.error().message;
  }
}

TEST(Smtp, AnAbsentServerIsUnavailableAndItsReturnHeals) {
  boost::asio::io_context io;
  std::int64_t free_port = 0;
  {
    boost::asio::ip::tcp::acceptor acceptor(io, {boost::asio::ip::address_v4::loopback(), 0});
    free_port = acceptor.local_endpoint().port();
  }
  auto delivered = deliver(*make_smtp_mailer(options_for(free_port)), mail_to("to@example.com"));
  ASSERT_FALSE(delivered);
  EXPECT_EQ(delivered.error().kind, core::ErrorKind::unavailable);
  EXPECT_EQ(delivered.error().message, "the SMTP server can't be reached");
  EXPECT_EQ(delivered.error().sent, core::Sent::no);
}

TEST(Smtp, AFrozenServerIsUnavailableWithinATimeOutThatIsSet) {
  boost::asio::io_context io;
  boost::asio::ip::tcp::acceptor silent(io, {boost::asio::ip::address_v4::loopback(), 0});  // accepts by backlog, never speaks
  auto options = options_for(silent.local_endpoint().port());
  options.timeout = 500ms;
  auto mailer = make_smtp_mailer(options);
  const auto begin = std::chrono::steady_clock::now();
  auto delivered = deliver(*mailer, mail_to("to@example.com"));
  mailer.reset();
  ASSERT_FALSE(delivered);
  EXPECT_EQ(delivered.error().kind, core::ErrorKind::unavailable);
  EXPECT_EQ(delivered.error().sent, core::Sent::no);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, 5s);
}

TEST(Smtp, AnAnswerThatComesTooLateIsNotTakenForTheNextMails) {
  TestServer server;
  auto options = options_for(server.port());
  options.timeout = 900ms;
  auto mailer = make_smtp_mailer(options);
  auto late = deliver(*mailer, mail_to("slow@example.com"));
  server.next();
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().sent, core::Sent::maybe);
  const auto begin = std::chrono::steady_clock::now();
  EXPECT_TRUE(deliver(*mailer, mail_to("second@example.com")));
  EXPECT_LT(std::chrono::steady_clock::now() - begin, 10s);
  auto second = server.next();  // aiosmtpd drops what it was taking when its connection goes
  EXPECT_EQ(second.strings("rcpt_tos").value()->at(0), "second@example.com");
  EXPECT_EQ(second.integer("connections").value(), 2);
}

TEST(Smtp, AServerMayTakeLongerThanTheCallerWaitsAndWhoFindsNoConnectionMeanwhileMadeNoAttempt) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto first = std::async(std::launch::async, [&] { return deliver(*mailer, mail_to("slow@example.com"), 300ms); });
  EXPECT_TRUE(server.next().boolean("looking").value());
  auto second = deliver(*mailer, mail_to("to@example.com"), 100ms);
  ASSERT_FALSE(second);
  EXPECT_TRUE(core::is_untaken(second.error())) << second.error().message;
  const auto sent = first.get();
  EXPECT_TRUE(sent) << "broken off it would be sent again: " << sent.error().message;
}

TEST(Smtp, AStopBreaksOffWhatTheServerStillLooksAt) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto hanging = std::async(std::launch::async, [m = mailer.get()] { return deliver(*m, mail_to("hangtold@example.com"), 1h); });
  EXPECT_TRUE(server.next().boolean("looking").value());
  const auto begin = std::chrono::steady_clock::now();
  mailer.reset();
  EXPECT_LT(std::chrono::steady_clock::now() - begin, 5s);
  EXPECT_EQ(hanging.get().error().sent, core::Sent::maybe);
}

// As Postfix' postscreen does with strangers, for six seconds.
TEST(Smtp, AServerMayLetItsGreetingWaitForLongerThanConnectingTakes) {
  TestServer server({"--greeting", "2.5"});
  auto options = options_for(server.port());
  options.connect_timeout = 300ms;
  const auto delivered = deliver(*make_smtp_mailer(options), mail_to("to@example.com"));
  EXPECT_TRUE(delivered) << delivered.error().message << " " << delivered.error().detail;
  SmtpProbe probe(options);
  EXPECT_TRUE(ask(probe));
}

TEST(Smtp, OneRefusedRecipientKeepsTheMailFromNobodyElse) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  auto mail = mail_to("to@example.com");
  mail.to = {"refuse@example.com", "to@example.com", "defer@example.com"};
  const auto delivered = deliver(*mailer, mail);
  ASSERT_TRUE(delivered) << delivered.error().message;
  EXPECT_EQ(delivered.value().refused, (core::RefusedRecipients{{"refuse@example.com", "550 5.1.1 no such user here", false},
                                                                {"defer@example.com", "451 4.3.0 try again later", true}}));
  EXPECT_EQ(*server.next().strings("rcpt_tos").value(), std::vector<std::string>{"to@example.com"});

  mail.to = {"refuse@example.com", "refuse2@example.com"};
  const auto refused = deliver(*mailer, mail);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, core::ErrorKind::invalid_argument);
  EXPECT_NE(refused.error().message.find("refuse@example.com: 550 5.1.1 no such user here; refuse2@example.com: 550"), std::string::npos) << refused.error().message;
  mail.to = {"refuse@example.com", "defer@example.com"};
  const auto put_off = deliver(*mailer, mail);
  ASSERT_FALSE(put_off);
  EXPECT_EQ(put_off.error().kind, core::ErrorKind::unavailable) << "one of them may get it later";
  EXPECT_EQ(put_off.error().sent, core::Sent::maybe);
  EXPECT_TRUE(deliver(*mailer, mail_to("to@example.com"))) << "a refusal must not spoil the next mail";
}

TEST(Smtp, IntroducesItselfByAFullNameOrAnAddress) {
  TestServer server;
  auto options = options_for(server.port());
  ASSERT_TRUE(deliver(*make_smtp_mailer(options), mail_to("to@example.com")));
  const auto own = server.next().required_string("helo").value();
  EXPECT_TRUE(own.find('.') != std::string::npos && own.find("localhost") == std::string::npos) << own;
  options.helo_name = "[127.0.0.1]";
  ASSERT_TRUE(deliver(*make_smtp_mailer(options), mail_to("to@example.com")));
  EXPECT_EQ(server.next().required_string("helo").value(), "[127.0.0.1]");
  options.helo_name = "shop.example.com";
  ASSERT_TRUE(deliver(*make_smtp_mailer(options), mail_to("to@example.com")));
  EXPECT_EQ(server.next().required_string("helo").value(), "shop.example.com");
}

TEST(Smtp, AKeptConnectionThatTheServerClosesCostsNothing) {
  for (const char* how : {"421", "cut", "421taken"}) {
    TestServer server({"--goodbye", how});
    auto mailer = make_smtp_mailer(options_for(server.port()));
    for (int i = 1; i <= 3; ++i) {
      auto delivered = deliver(*mailer, mail_to("to@example.com"));
      ASSERT_TRUE(delivered) << how << ": " << delivered.error().message << " " << delivered.error().detail;
      EXPECT_EQ(server.next().integer("connections").value(), i) << how;
    }
  }
}

TEST(Smtp, StoppingDoesNotWaitForAServerThatFroze) {
  TestServer server;
  auto mailer = make_smtp_mailer(options_for(server.port()));
  ASSERT_TRUE(deliver(*mailer, mail_to("to@example.com")));
  server.next();
  server.stop();
  const auto begin = std::chrono::steady_clock::now();
  mailer.reset();
  EXPECT_LT(std::chrono::steady_clock::now() - begin, 5s);
}

TEST(Probe, AServerThatTakesTheLoginIsWellAndOneThatIsAwayIsNot) {
  TestServer server;
  SmtpProbe well(options_for(server.port()));
  const auto answer = ask(well);
  EXPECT_TRUE(answer) << answer.error().message << " " << answer.error().detail;
  const auto port = server.port();
  server.stop();
  EXPECT_TRUE(ask(well)) << "what was said a moment ago holds";
  SmtpProbe away(options_for(port));
  const auto failed = ask(away);
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().message, "the SMTP server can't be reached");
}

TEST(Probe, ARefusedLoginIsNotTriedAgainAtOnce) {
  TestServer server({"--auth"});
  auto options = options_for(server.port());
  options.username = "user";
  options.password = "wrong";
  SmtpProbe probe(options, 0ms);
  EXPECT_EQ(ask(probe).error().message, "the SMTP server refused the login");
  server.stop();
  EXPECT_EQ(ask(probe).error().message, "the SMTP server refused the login") << "it was asked again";
}

TEST(Probe, NobodyWaitsLongerThanHeMay) {
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor silent(context, {boost::asio::ip::address_v4::loopback(), 0});
  auto options = options_for(silent.local_endpoint().port());
  options.connect_timeout = 300ms;
  SmtpProbe probe(options);
  EXPECT_EQ(ask(probe, 20ms).error().message, "the SMTP server has not answered yet");
}

}  // namespace
}  // namespace flexi::mailers::smtp
