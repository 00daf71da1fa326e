// SPDX-License-Identifier: Apache-2.0
#include "services/broker/list_entries.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "runtime/config/typed_values.hpp"

namespace flexi::services::broker {
namespace {

using Entries = std::vector<std::string>;

/// Each pair of entries is read back from every way of writing a list.
void expect_read_back(const Entries& entries, runtime::ContinuesEntry continues) {
  for (const auto& first : entries) {
    EXPECT_EQ(runtime::parse_list(first, continues), Entries{first});
    for (const auto& second : entries)
      for (const auto& text : {first + "," + second, first + ", " + second + ",", first + "\n" + second,
                               "[\"" + first + "\", \"" + second + "\"]"})
        EXPECT_EQ(runtime::parse_list(text, continues), (Entries{first, second})) << text;
  }
}

TEST(ListEntries, AnExpressionKeepsItsCommas) {
  expect_read_back({"$.a > 1", "o:$.shop IN ('A', 'B','C')", "o.v=substr($.v,1,1)", "$.name = 'a, (b'",
                    "$.v = 'it''s'"},
                   continues_expression);
}

TEST(ListEntries, AStepKeepsItsFields) {
  expect_read_back({"remove $.a, $.b", "where $.a IN (1, 2)", "select $.id, upper($.a) AS a, json_array(1) AS b"},
                   continues_step);
}

TEST(ListEntries, AKeyKeepsItsColumns) {
  expect_read_back({"orders:shop,id", "lines:id", "items:a, b, c"}, continues_key);
  EXPECT_EQ(runtime::parse_list("id,orders:shop,id", continues_key), (Entries{"id", "orders:shop,id"}));
}

}  // namespace
}  // namespace flexi::services::broker
