// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/service_links.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

TEST(ServiceLinks, AreTakenOutAndSettingsStay) {
  const std::map<std::string, std::string> settings{
      {"FLEXI_HTTP_LISTEN", "0.0.0.0:80"},       {"FLEXI_SMTP_PORT", "25"}, {"FLEXI_PEERS_MAIL", "http://mail:80"},
      {"KUBERNETES_PORT", "tcp://10.0.0.1:443"}, {"MAIL_HOST", "relay"},    {"PATH", "/bin"}};
  auto environment = settings;
  const std::vector<std::string> links{"FLEXI_MONGO_PORT",         "FLEXI_PORT",         "FLEXI_PORT_8080_TCP",
                                       "FLEXI_PORT_8080_TCP_ADDR", "FLEXI_SERVICE_HOST", "FLEXI_SERVICE_PORT",
                                       "FLEXI_SERVICE_PORT_HTTP",  "MAIL_PORT",          "MAIL_PORT_25_TCP_PROTO",
                                       "MAIL_SERVICE_HOST"};
  for (const auto& name : links) environment[name] = "tcp://10.0.0.7:25";
  EXPECT_EQ(drop_service_links(environment), links);
  EXPECT_EQ(environment, settings);
  environment["MAIL_PORT"] = "2525";
  EXPECT_TRUE(drop_service_links(environment).empty());
}

}  // namespace
}  // namespace flexi::runtime
