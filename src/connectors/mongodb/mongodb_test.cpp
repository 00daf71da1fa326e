// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "connectors/mongodb/read/position.hpp"

TEST(MongodbPosition, KeepsItsStoredFormat) {
  const std::string stored =
      R"({"run":"uuid 01","count":2,"in_snapshot":true,"snapshot_time":3,"last_id":"YQ==","resume_token":"Yg=="})";
  const auto position = flexi::connectors::mongodb::Position::parse(stored);
  EXPECT_EQ(position.last_id, "a");
  EXPECT_EQ(position.resume_token, "b");
  EXPECT_EQ(position.str(), stored);
}

TEST(MongodbPosition, KeepsItsSecondStoredFormat) {
  const std::string stored =
      R"({"run":"time 3","count":2,"in_snapshot":true,"snapshot_time":3,"last_id":"","resume_token":"","origin":"db:27017/shop",)"
      R"("changes":"*","exclude":"x","is_settled":true,"event_time":4,"oplog_time":5,"has_diverged":true,)"
      R"("collections":{"a":{"state":3,"time":6,"definition":"7","expiry":"8"}}})";
  const auto position = flexi::connectors::mongodb::Position::parse(stored);
  EXPECT_EQ(position.collections.at("a").state, flexi::connectors::mongodb::CollectionPosition::State::copying);
  EXPECT_EQ(position.str(), stored);
}
