// SPDX-License-Identifier: Apache-2.0
#include "services/lab/plan.hpp"

#include <gtest/gtest.h>

namespace flexi::services::lab {
namespace {

using core::Via;

core::Result<void> check(const core::Payload& payload) {
  if (payload.get<core::LogEntry>().name == "forbidden") return core::invalid_argument("name must not be that");
  return core::ok();
}

core::Result<Plan> read(std::string_view json, LabOptions options = {}) { return read_plan(json, options, check); }

TEST(LabPlan, SaysNothingAndRacesAllOfTheNetwork) {
  const auto plan = read("{}");
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan.value().ways, (std::vector{Via::http, Via::grpc, Via::rpc, Via::amqp}));
  EXPECT_EQ(plan.value().ack, core::Ack::stored);
  EXPECT_GT(plan.value().payload_bytes(), 0);
}

TEST(LabPlan, TakesWhatIsSaid) {
  const auto plan = read(R"({"ways":["inproc","amqp"],"payload":{"name":"n","data":"four"},"ack":"accepted","rate":0,"seconds":7,"in_flight":3})");
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan.value().ways, (std::vector{Via::inproc, Via::amqp}));
  EXPECT_EQ(plan.value().payload_bytes(), 5);
  EXPECT_EQ(plan.value().ack, core::Ack::accepted);
  EXPECT_EQ(plan.value().rate, 0);
  EXPECT_EQ(plan.value().length, std::chrono::seconds(7));
  EXPECT_EQ(plan.value().in_flight, 3);
}

TEST(LabPlan, WhatIsWrongIsNamedAndALimitWithItsOption) {
  const std::pair<const char*, const char*> wrong[] = {
      {R"({"ways":[]})", "ways"},
      {R"({"ways":["http","http"]})", "http twice"},
      {R"({"ways":["auto"]})", "ways must be chosen from"},
      {R"({"ways":"http"})", "ways must be an array"},
      {R"({"payload":{"name":"n"}})", "payload: data is required"},
      {R"({"payload":{"name":"forbidden","data":""}})", "payload: name must not be that"},
      {R"({"payload":{"name":"n","data":"twenty bytes at least"}})", "lab.max_payload_bytes"},
      {R"({"payload":["n"]})", "payload: must be an object"},
      {R"({"ack":"maybe"})", "ack"},
      {R"({"rate":101})", "rate must be 0 to 100 (lab.max_rate)"},
      {R"({"rate":-1})", "rate"},
      {R"({"seconds":0})", "seconds"},
      {R"({"seconds":11})", "lab.max_seconds"},
      {R"({"in_flight":6})", "lab.max_in_flight"},
      {R"({"speed":1})", "speed"},
      {"[]", "object"}};
  for (auto& [json, word] : wrong) {
    const auto plan = read(json, {.max_rate = 100, .max_seconds = 10, .max_in_flight = 5, .max_payload_bytes = 20});
    ASSERT_FALSE(plan) << json;
    EXPECT_EQ(plan.error().kind, core::ErrorKind::invalid_argument);
    EXPECT_NE(plan.error().message.find(word), std::string::npos) << json << ": " << plan.error().message;
  }
}

TEST(LabPlan, ALowerLimitIsTheDefaultThen) {
  const auto plan = read("{}", {.max_rate = 10, .max_seconds = 1, .max_in_flight = 2});
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan.value().rate, 10);
  EXPECT_EQ(plan.value().length, std::chrono::seconds(1));
  EXPECT_EQ(plan.value().in_flight, 2);
}

TEST(LabOptions, SaysWhatIsWrong) {
  EXPECT_TRUE(LabOptions{}.validate().empty());
  EXPECT_EQ((LabOptions{.max_rate = 0, .max_seconds = 0, .max_in_flight = 0, .max_payload_bytes = 0, .patience = std::chrono::hours(1)}).validate().size(), 5u);
}

}  // namespace
}  // namespace flexi::services::lab
