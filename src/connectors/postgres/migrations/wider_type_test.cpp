// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/wider_type.hpp"

#include <gtest/gtest.h>

#include <array>
#include <utility>

namespace flexi::connectors::postgres {
namespace {

using TypeChange = std::pair<std::string_view, std::string_view>;

TEST(WiderType, HoldsInOneDirection) {
  for (const auto& [narrow, wide] :
       std::to_array<TypeChange>({{"smallint", "bigint"},
                                  {"integer[]", "bigint[]"},
                                  {"integer", "numeric(12,2)"},
                                  {"integer", "numeric(10,0)"},
                                  {"numeric(5,2)", "numeric(9,4)"},
                                  {"numeric(5,2)", "numeric"},
                                  {"real", "double precision"},
                                  {"character varying(3)", "text"},
                                  {"time(0) with time zone", "time with time zone"}})) {
    EXPECT_TRUE(is_wider_of_same_kind(narrow, wide)) << narrow;
    EXPECT_FALSE(is_wider_of_same_kind(wide, narrow)) << wide;
  }
}

TEST(WiderType, HoldsForNoOtherKind) {
  for (const auto& [one, other] :
       std::to_array<TypeChange>({{"date", "timestamp without time zone"},
                                  {"timestamp(3) without time zone", "timestamp with time zone"},
                                  {"bigint", "text"},
                                  {"bigint", "double precision"},
                                  {"boolean", "smallint"},
                                  {"integer", "integer[]"},
                                  {"numeric(5,2)", "numeric(5,4)"},
                                  {"character(3)", "text"},
                                  {"geometry(Point,4326)", "geometry(Point,3857)"}})) {
    EXPECT_FALSE(is_wider_of_same_kind(one, other)) << one;
    EXPECT_FALSE(is_wider_of_same_kind(other, one)) << other;
  }
}

}  // namespace
}  // namespace flexi::connectors::postgres
