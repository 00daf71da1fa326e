// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/reports.hpp"

#include <gtest/gtest.h>

namespace flexi::pipeline {
namespace {

TEST(Reports, KeepTheStoredFormatOfDiagnostics) {
  const std::string without_diagnostics(3, '\0');
  const auto stored = without_diagnostics + "\1\15\1c\1\1a\1s\1p\1r\2\7";
  core::Members members;
  for (const auto& report : {stored, without_diagnostics}) {
    auto& node = members.nodes.emplace_back();
    node.id = "other";
    node.report = report;
  }
  Status status;
  merge_reports(status, members, {});
  ASSERT_EQ(status.diagnostics.size(), 1U);
  EXPECT_EQ(status.diagnostics[0].line(), "warning: [c] s: p (r)");
  EXPECT_EQ(encode_report(status), stored);

  merge_reports(status, members, {});
  EXPECT_EQ(status.diagnostics[0].count, 4U);
}

TEST(Reports, KeepTheStoredFormatOfLagAndRejections) {
  const auto zeros = [](std::size_t count) { return std::string(count, '\0'); };
  const auto source = "\1\22" + zeros(12) + "\6" + zeros(3) + "\10\1";
  const auto destination = "\1\12" + zeros(7) + "\1r\11";
  core::Members members;
  auto& node = members.nodes.emplace_back();
  node.id = node.name = "other";
  node.report = source + destination + zeros(2);
  Status status;
  status.destinations.emplace_back();
  merge_reports(status, members, {});
  EXPECT_EQ(encode_report(status), node.report);
  EXPECT_EQ(status.destinations.at(0).rejection, "r");
  EXPECT_EQ(status.destinations.at(0).max_age.count(), 9);

  merge_reports(status, members, {});
  EXPECT_EQ(status.sources.at(0).lag, 10U);
  EXPECT_EQ(status.sources.at(0).lag_seconds, 7U);
}

}  // namespace
}  // namespace flexi::pipeline
