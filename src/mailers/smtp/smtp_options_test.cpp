// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "mailers/smtp/smtp_mailer.hpp"
#include "runtime/config/config.hpp"

namespace flexi::mailers::smtp {
namespace {

TEST(SmtpOptions, DefaultsAreValidAndUnconfigured) {
  SmtpOptions options;
  EXPECT_TRUE(options.validate().empty());
  EXPECT_FALSE(options.configured());
}

TEST(SmtpOptions, NamesEveryProblem) {
  SmtpOptions options;
  options.host = "mail host/";
  options.port = 0;
  options.password = "x\r\ny";
  options.encryption = "starttls";
  options.connections = 0;
  std::set<std::string> paths;
  for (auto& problem : options.validate()) paths.insert(problem.path);
  EXPECT_EQ(paths, (std::set<std::string>{"host", "port", "username", "password", "encryption", "connections"}));
}

SmtpOptions read(std::map<std::string, std::string> environment) {
  SmtpOptions options;
  runtime::ConfigSources sources;
  sources.environment = std::move(environment);
  EXPECT_TRUE(runtime::read_config([&](runtime::OptionVisitor& v) { v.group("smtp", "", options); }, sources).empty());
  return options;
}

TEST(SmtpOptions, TakesAPortBehindTheHost) {
  struct Case {
    const char *given, *host;
    std::int64_t port;
  };
  for (const auto& c : {Case{"smtp.example.com:587", "smtp.example.com", 587}, Case{"[::1]:2525", "::1", 2525}, Case{"[::1]", "::1", 1025},
                        Case{"::1", "::1", 1025}, Case{"127.0.0.1:25", "127.0.0.1", 25}}) {
    const auto options = read({{"MAIL_HOST", c.given}});
    EXPECT_EQ(options.host, c.host);
    EXPECT_EQ(options.port, c.port) << c.given;
    EXPECT_TRUE(options.validate().empty()) << c.given;
  }
  EXPECT_EQ(read({{"MAIL_HOST", "a.example:587"}, {"MAIL_PORT", "587"}}).host, "a.example");
  const auto two = read({{"MAIL_HOST", "a.example:587"}, {"MAIL_PORT", "25"}}).validate();
  ASSERT_EQ(two.size(), 1u);
  EXPECT_EQ(two[0].path, "host");
  EXPECT_NE(two[0].message.find("25"), std::string::npos) << two[0].message;
  EXPECT_EQ(read({{"MAIL_HOST", "a.example:smtp"}}).validate().size(), 1u);
  EXPECT_EQ(read({{"MAIL_HELO", "shop.example.com"}}).helo_name, "shop.example.com");
}

TEST(SmtpOptions, APasswordLeavesTheMachineEncryptedUnlessNoneIsWritten) {
  EXPECT_EQ((SmtpOptions{.host = "127.example.com", .password = "p"}).effective_encryption(), "tls");
  EXPECT_EQ((SmtpOptions{.host = "a.example", .port = 465, .password = "p"}).effective_encryption(), "ssl");
  EXPECT_EQ((SmtpOptions{.host = "a.example", .password = "p", .encryption = "none"}).effective_encryption(), "none");
  EXPECT_EQ((SmtpOptions{.host = "::1", .password = "p"}).effective_encryption(), "none");
  EXPECT_EQ((SmtpOptions{.host = "mailhog"}).effective_encryption(), "none");
}

TEST(SmtpOptions, TakesTheContractsEnvironment) {
  SmtpOptions options;
  runtime::ConfigSources sources;
  sources.environment = {{"MAIL_HOST", "mailhog"}, {"MAIL_PORT", "2525"}, {"MAIL_USERNAME", "u"}, {"MAIL_PASSWORD", "p"}, {"MAIL_ENCRYPTION", ""}};
  auto problems = runtime::read_config([&](runtime::OptionVisitor& v) { v.group("smtp", "", options); }, sources);
  EXPECT_TRUE(problems.empty()) << (problems.empty() ? "" : problems[0].message);
  EXPECT_EQ(options.host, "mailhog");
  EXPECT_EQ(options.port, 2525);
  EXPECT_EQ(options.password, "p");
  EXPECT_TRUE(options.validate().empty());
}

}  // namespace
}  // namespace flexi::mailers::smtp
