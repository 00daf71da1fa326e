// SPDX-License-Identifier: Apache-2.0
#include "core/batch.hpp"

#include <gtest/gtest.h>

#include <string>

namespace flexi::core {
namespace {

TEST(ExtendedEntry, KeepsItsStoredFormat) {
  const std::string stored = "\241\200\016\002id\002{}\020\013query.order\001\00217\013\007decimal\001\001,\005input";
  ASSERT_TRUE(Batch::parse(stored));
  const auto entry = Entry::decode(stored);
  EXPECT_EQ(entry.text_id, "id");
  EXPECT_EQ(entry.record.value, "{}");
  EXPECT_EQ(entry.origin.find("query.order"), "17");
  EXPECT_EQ(Headers{entry.cell_format}.find("decimal"), ",");
  EXPECT_EQ(entry.input_id, "input");
  EXPECT_EQ(entry.encode(), stored);
}

}  // namespace
}  // namespace flexi::core
