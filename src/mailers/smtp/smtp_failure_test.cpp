// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_failure.hpp"

#include <gtest/gtest.h>

namespace flexi::mailers::smtp {
namespace {

SmtpOptions options_of(const char* encryption, std::int64_t port) {
  SmtpOptions options;
  options.host = "smtp.example.com";
  options.encryption = encryption;
  options.port = port;
  return options;
}

TEST(SmtpFailure, NamesThePortOrModeThatIsLikelyMeant) {
  core::RenderedMail mail;
  mail.mime = "x";
  const Dialogue silent(&mail, 2);
  for (const char* mode : {"tls", "none"}) {
    const auto late = failure(CURLE_OPERATION_TIMEDOUT, silent, "", options_of(mode, 465)).message;
    EXPECT_NE(late.find("port 465 uses implicit TLS; set smtp.encryption (MAIL_ENCRYPTION) to ssl"), std::string::npos)
        << late;
  }
  EXPECT_EQ(failure(CURLE_OPERATION_TIMEDOUT, silent, "", options_of("tls", 587)).message,
            "the SMTP server did not answer in time");
  const auto plain = failure(CURLE_SSL_CONNECT_ERROR, silent, "wrong version number", options_of("ssl", 587)).message;
  EXPECT_NE(plain.find("tls (STARTTLS) for 587"), std::string::npos) << plain;

  Dialogue wants_tls(&mail, 1);
  for (auto line : {"220 hello\r\n", "250 hello\r\n"}) EXPECT_TRUE(wants_tls.heard(line));
  wants_tls.said("MAIL FROM:<a@example.com>\r\n");
  wants_tls.heard("530 5.7.0 Must issue a STARTTLS command first\r\n");
  const auto asked = failure(CURLE_SEND_ERROR, wants_tls, "", options_of("none", 587));
  EXPECT_EQ(asked.kind, core::ErrorKind::unavailable) << "the mail can't help it";
  EXPECT_NE(asked.message.find("MAIL_ENCRYPTION) to tls"), std::string::npos) << asked.message;
}

// Source: RFC 5321 section 4.2.1
TEST(SmtpFailure, ReadsAnswersOfSeveralLines) {
  core::RenderedMail mail;
  mail.to = {"a@example.com", "b@example.com"};
  Dialogue dialogue(&mail, 1);
  dialogue.said("RCPT TO:<a@example.com>\r\n");
  dialogue.heard("550-5.1.1 no such\x01 user\r\n");
  EXPECT_TRUE(dialogue.refusals().empty());
  dialogue.heard("550 5.1.1 ask somebody\r\n");
  dialogue.said("RCPT TO:<b@example.com>\r\n");
  EXPECT_EQ(dialogue.code(), 0);
  dialogue.heard("250 fine\r\n");
  EXPECT_EQ(dialogue.refusals(),
            (core::RefusedRecipients{{"a@example.com", "550 5.1.1 no such? user 5.1.1 ask somebody", false}}));
  dialogue.said("QUIT\r\n");
  dialogue.heard("221 bye\r\n");
  EXPECT_EQ(dialogue.code(), 250) << "the goodbye is not the answer that counts";
}

}  // namespace
}  // namespace flexi::mailers::smtp
