// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/config/config.hpp"
#include "services/alerts/alert_options.hpp"

namespace flexi::apps {

inline constexpr std::string_view kMailto = "mailto:";

/// Every `alerts.to` that can't be.
runtime::Problems check_alerts(const services::alerts::AlertOptions& options);

}  // namespace flexi::apps
