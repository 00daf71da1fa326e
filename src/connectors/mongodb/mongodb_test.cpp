// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "connectors/mongodb/position.hpp"

TEST(MongodbPosition, KeepsItsStoredFormat) {
  const std::string stored = R"({"run":"uuid 01","count":2,"in_snapshot":true,"snapshot_time":3,"last_id":"YQ==","resume_token":"Yg=="})";
  const auto position = flexi::connectors::mongodb::Position::parse(stored);
  EXPECT_EQ(position.last_id, "a");
  EXPECT_EQ(position.resume_token, "b");
  EXPECT_EQ(position.str(), stored);
}
