// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/hidden_triggers.hpp"

#include <gtest/gtest.h>

namespace flexi::connectors::mysql {
namespace {

TEST(HiddenTriggers, MariadbShowsThemSinceItsReleasesOf2026) {
  for (const unsigned long version : {10'05'23, 10'06'25, 10'11'15, 11'02'06, 11'04'09, 11'08'05, 12'01'02, 12'03'00})
    EXPECT_TRUE(mariadb_hides_triggers(version)) << version;
  for (const unsigned long version : {10'11'16, 11'04'10, 11'08'06, 12'02'02, 12'03'01, 13'00'01})
    EXPECT_FALSE(mariadb_hides_triggers(version)) << version;
}

TEST(HiddenTriggers, OnlyAGrantOnTheirDatabaseShowsThem) {
  for (const auto* grant :
       {"GRANT ALL PRIVILEGES ON *.* TO `u`@`%`", "GRANT SELECT, TRIGGER ON `my_shop`.* TO `u`@`%`",
        R"(GRANT TRIGGER ON `my\_%`.* TO `u`@`%`)", R"(GRANT TRIGGER ON "my_shop"."orders" TO "u"@"%")"})
    EXPECT_TRUE(grants_trigger(grant, "my_shop")) << grant;
  for (const auto* grant : {"GRANT USAGE ON *.* TO `u`@`%`", "GRANT ALL PRIVILEGES ON `other`.* TO `u`@`%`",
                            "GRANT TRIGGER ON `my`.* TO `u`@`%`", "GRANT SELECT ON `my_shop`.* TO ` TRIGGER`@`%`",
                            "REVOKE TRIGGER ON `my_shop`.* FROM `u`@`%`", "GRANT `role`@`%` TO `u`@`%`"})
    EXPECT_FALSE(grants_trigger(grant, "my_shop")) << grant;
}

}  // namespace
}  // namespace flexi::connectors::mysql
