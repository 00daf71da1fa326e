// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/system_trust.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime::net {
namespace {

TEST(SystemTrust, ClientsShareOneStore) {
  const auto first = system_trust_store();
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(system_trust_store(), first);
}

}  // namespace
}  // namespace flexi::runtime::net
