// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "pipeline/status.hpp"

namespace flexi::apps {

/// How long the oldest pending message has waited, beyond the time for which its destination may collect messages.
std::chrono::seconds overdue_time(const pipeline::DestinationStatus& row, core::Timestamp now);

/// Marks the endpoints that work without an error, but whose data does not arrive, or arrives late.
/// @param alert_after `alerts.waiting`; an endpoint is lagging by then at the latest
void assess_health(pipeline::Status& status, std::chrono::milliseconds alert_after);

}  // namespace flexi::apps
