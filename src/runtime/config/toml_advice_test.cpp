// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/toml_advice.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

TEST(TomlAdvice, ShowsTheLineAsItWasMeant) {
  const std::pair<const char*, const char*> table[] = {
      {"listen = 127.0.0.1:80", "write listen = \"127.0.0.1:80\""},
      {"listen=localhost  # here", "write listen = \"localhost\""},
      {"data_dir = \"C:\\data\"", "write data_dir = 'C:\\data'"},
      {"name = “Ann”", "write name = \"Ann\""},
      {"order = [http, grpc]", "write order = [\"http\", \"grpc\"]"},
      {"password = pa ss", "write password = \"…\""},
      {"listen = ", ""},
      {"[broken", ""},
      {"listen = \"right\"", ""}};
  for (auto& [line, advice] : table)
    EXPECT_EQ(toml_advice("# first\n" + std::string(line) + "\nlast = 1\n", 2, {"password"}), advice) << line;
  EXPECT_EQ(toml_advice("", 9, {}), "");
}

}  // namespace
}  // namespace flexi::runtime
