// SPDX-License-Identifier: Apache-2.0
#include "connectors/cron/cron.hpp"

#include <gtest/gtest.h>

#include "core/timestamp.hpp"

namespace flexi::connectors::cron {
namespace {

core::Timestamp at(const char* text) { return core::parse_rfc3339(text).value(); }

/// Commits at once and stops at `end`. Sleeping advances its clock.
struct FakeIntake final : core::Intake {
  bool add(const core::Record& record, const core::Origin&) override {
    given.emplace_back(record.value_bytes());
    return true;
  }
  bool push(std::string_view checkpoint) override {
    committed = checkpoint;
    return true;
  }
  std::size_t capacity() const override { return 1; }
  std::uint64_t committed_count() const override { return given.size(); }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return true; }
  bool flush(std::chrono::milliseconds) override { return true; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds time) override {
    now += time;
    return !stopping();
  }
  bool stopping() const override { return now >= end; }
  std::string checkpoint() const override { return committed; }
  void report_connected() override {}
  void report_lost(std::uint64_t, std::string_view) override {}

  core::Timestamp now, end;
  std::string committed;
  std::vector<std::string> given;
};

struct CronSourceTest : testing::Test {
  void run(const char* from, const char* to) {
    intake.given.clear();
    intake.now = at(from);
    intake.end = at(to);
    auto source = make_source(Schedule::parse("0 7 * * *", "Europe/Berlin").value(), [this] { return intake.now; });
    EXPECT_TRUE(source->run(intake));
  }
  FakeIntake intake;
};

using Given = std::vector<std::string>;

TEST_F(CronSourceTest, TellsEachTimeOnce) {
  run("2026-12-21T05:59:59Z", "2026-12-23T06:00:00Z");
  EXPECT_EQ(intake.given,
            (Given{R"({"planned":"2026-12-21T07:00:00+01:00"})", R"({"planned":"2026-12-22T07:00:00+01:00"})"}));
  run("2026-12-23T05:00:00Z", "2026-12-23T06:00:01Z");
  EXPECT_EQ(intake.given, (Given{R"({"planned":"2026-12-23T07:00:00+01:00"})"}));
  run("2026-12-23T06:00:02Z", "2026-12-23T07:00:00Z");
  EXPECT_EQ(intake.given, Given());
}

TEST_F(CronSourceTest, MakesUpForTheLastTimeThatWasMissed) {
  run("2026-12-21T09:00:00Z", "2026-12-21T10:00:00Z");
  EXPECT_EQ(intake.given, Given());  // it is new: nothing was missed
  run("2026-12-22T05:00:00Z", "2026-12-22T07:00:00Z");
  run("2026-12-28T09:00:00Z", "2026-12-29T07:00:00Z");
  EXPECT_EQ(intake.given,
            (Given{R"({"planned":"2026-12-28T07:00:00+01:00"})", R"({"planned":"2026-12-29T07:00:00+01:00"})"}));
}

TEST(CronEndpoint, ReadsItsAddress) {
  EXPECT_TRUE(make_source(drivers::Endpoint::parse("cron:0 7 * * 1-5?zone=Europe/Berlin").value()));
  EXPECT_TRUE(make_source(drivers::Endpoint::parse("cron:*/5 * * * *").value()));
  EXPECT_TRUE(make_source(drivers::Endpoint::parse("cron:@daily").value()));
  EXPECT_EQ(make_source(drivers::Endpoint::parse("cron:0 7 * *  8").value()).error().message,
            "cron:0 7 * *  8: the day of the week \"8\" must be 0 to 7, or sun to sat, with - , * and /");
  EXPECT_FALSE(make_source(drivers::Endpoint::parse("cron://host/0 7 * * *").value()));
}

}  // namespace
}  // namespace flexi::connectors::cron
