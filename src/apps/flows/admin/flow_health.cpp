// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/flow_health.hpp"

#include <algorithm>

namespace flexi::apps {

namespace {

constexpr std::chrono::milliseconds kLaggingAfter{30'000};

bool is_taking_snapshot(const pipeline::SourceStatus& row) {
  return std::ranges::count(row.tables, core::TableProgress::State::copying, &core::TableProgress::state) > 0;
}

}  // namespace

std::chrono::seconds overdue_time(const pipeline::DestinationStatus& row, core::Timestamp now) {
  if (row.oldest == core::Timestamp{}) return {};
  return std::max(std::chrono::floor<std::chrono::seconds>(now - row.oldest - row.max_age), std::chrono::seconds(0));
}

void assess_health(pipeline::Status& status, std::chrono::milliseconds alert_after) {
  const auto threshold = std::min(kLaggingAfter, alert_after);
  const auto now = std::chrono::system_clock::now();
  for (auto& row : status.sources) {
    if (row.state != pipeline::SourceStatus::State::reading || is_taking_snapshot(row)) continue;
    row.is_lagging = std::chrono::seconds(row.lag_seconds.value_or(0)) >= threshold;
    if (row.is_lagging) row.reason = "it is " + std::to_string(*row.lag_seconds) + " s behind";
  }
  for (auto& row : status.destinations) {
    if (row.failure.empty()) row.failure = row.rejection;
    row.is_lagging = overdue_time(row, now) >= threshold;
  }
}

}  // namespace flexi::apps
