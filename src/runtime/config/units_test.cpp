// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/units.hpp"

#include <gtest/gtest.h>

#include <limits>

namespace flexi::runtime {
namespace {

using namespace std::chrono_literals;

TEST(Units, Durations) {
  const std::pair<const char*, std::chrono::milliseconds> table[] = {
      {"0", 0ms},     {"250", 250ms}, {"250ms", 250ms}, {"5s", 5s},
      {"10m", 10min}, {"24h", 24h},   {"30d", 720h},    {"36500d", 876'000h},
      {"5 s", 5s},    {"5sec", 5s},   {"5S", 5s},       {" 10 Minutes ", 10min},
      {"1 hr", 1h},   {"24H", 24h},   {"2 days", 48h},  {"250 msec", 250ms}};
  for (auto& [text, value] : table) EXPECT_EQ(parse_duration(text), value) << text;
  for (auto* wrong :
       {"", "d", "1w", "-5s", "+5s", "1.5h", "5M", "5 x", "s", "36501d", "9999999999999h", "99999999999999999999"})
    EXPECT_FALSE(parse_duration(wrong)) << wrong;
}

TEST(Units, ADurationIsReadAsItWasWritten) {
  for (auto value : std::initializer_list<std::chrono::milliseconds>{0ms, 1ms, 1500ms, 90s, 60min, 36h, 48h})
    EXPECT_EQ(parse_duration(to_text(value)), value) << to_text(value);
  EXPECT_EQ(to_text(48h), "2d");
  EXPECT_EQ(to_text(90s), "90s");
}

TEST(Units, Sizes) {
  const std::pair<const char*, std::int64_t> table[] = {
      {"0", 0},
      {"500", 500},
      {"500B", 500},
      {"3kB", 3'000},
      {"3KB", 3'000},
      {"500MB", 500'000'000},
      {"2GB", 2'000'000'000},
      {"1TB", 1'000'000'000'000},
      {"3KiB", 3'072},
      {"1MiB", 1'048'576},
      {"2GiB", 2'147'483'648},
      {"1TiB", 1'099'511'627'776},
      {"500 MB", 500'000'000},
      {"1 MiB", 1'048'576},
      {"1mb", 1'000'000},
      {"100 bytes", 100},
      {"9223372036854775807", std::numeric_limits<std::int64_t>::max()}};
  for (auto& [text, value] : table) EXPECT_EQ(parse_size(text), value) << text;
  for (auto* wrong : {"", "MB", "-1", "1.5GB", "500m", "2G", "1 M", "9223372036854775808", "9999999999TB"})
    EXPECT_FALSE(parse_size(wrong)) << wrong;
}

TEST(Units, ASizeIsReadAsItWasWritten) {
  for (auto& [value, text] : std::initializer_list<std::pair<std::int64_t, const char*>>{
           {0, "0"},
           {500, "500"},
           {4096, "4KiB"},
           {64 << 20, "64MiB"},
           {500'000'000, "500MB"},
           {1'000'000'000'000, "1TB"},
           {(1 << 20) + 1, "1048577"}}) {
    EXPECT_EQ(size_to_text(value), text);
    EXPECT_EQ(parse_size(text), value);
  }
}

}  // namespace
}  // namespace flexi::runtime
