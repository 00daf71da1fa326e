// SPDX-License-Identifier: Apache-2.0
#include "runtime/url/url_login.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

using Reading = UrlLogin::Reading;

TEST(UrlLogin, OneReadingIsCertain) {
  for (auto* url : {"host=h password=a@b/c", "postgresql://", "postgresql://h", "postgresql://h:5432/db",
                    "postgresql://u@h/db", "postgresql://u:p@h:5432/db?sslmode=disable", "postgresql://u:a:b@a,b:1/db",
                    "postgresql://u:p%40s%2Fs@h/db", "postgresql://u:p@h/db?application_name=me@here/x",
                    "postgresql:///db?host=@socket", "mongodb://u:p@a:1,b:2/?replicaSet=rs0"})
    EXPECT_EQ(read_login(url).reading, Reading::certain) << url;
}

TEST(UrlLogin, APasswordThatEndsTooSoonIsFoundWithItsEscapes) {
  const std::pair<const char*, const char*> table[] = {
      {"x://u:p@ss@h/db", "%40 for @"},
      {"x://u:p/ss@h/db", "%2F for /"},
      {"x://u:12/34@h:5432/db", "%2F for /"},
      {"x://u:p@s/s@h/db", "%40 for @, %2F for /"},
      {"x://u:p?ss/x@h/db", "%3F for ?, %2F for /"},
      {"x://u:a:b@c@h", "%3A for :, %40 for @"},
      {"x://u@example.com:p@h/db", "%40 for @"},
      {"x://u:p@s?s@h/db", "%40 for @, %3F for ?"}};
  for (auto& [url, escapes] : table) {
    const auto login = read_login(url);
    EXPECT_EQ(login.reading, Reading::wrong) << url;
    EXPECT_EQ(login.escapes, escapes) << url;
  }
}

TEST(UrlLogin, AnAtInANameMayBelongThere) {
  for (auto* url : {"postgresql://u:p@h/we@home", "postgresql://h:5432/we@home", "postgresql://u:12/34@h",
                    "postgresql://u:p@h/we@home?sslmode=disable"})
    EXPECT_EQ(read_login(url).reading, Reading::doubtful) << url;
}

TEST(UrlLogin, WhatADriverRefusesIsNamed) {
  EXPECT_EQ(advice(read_login("mongodb://u:a:b@h")), "in user and password write %3A for :");
  EXPECT_EQ(advice(read_login("mongodb://u:5%@h")), "in user and password write %25 for %");
  EXPECT_EQ(advice(read_login("mongodb://u:p%40ss@h")), "");
}

TEST(UrlLogin, IsHiddenWhole) {
  EXPECT_EQ(without_login("http://u:p@h/x"), "http://***@h/x");
  EXPECT_EQ(without_login("http://u:p@s/s@h/x"), "http://***@h/x");
  EXPECT_EQ(without_login("http://h:99999/x"), "http://h:99999/x");
  EXPECT_EQ(without_login("nonsense"), "nonsense");
}

}  // namespace
}  // namespace flexi::runtime
