// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/dead_letters.hpp"
#include "services/alerts/alert_options.hpp"

namespace flexi::services::alerts {

/// Something that is not as it should be, for as long as it lasts.
struct Condition {
  std::string cause;  ///< what tells it from others, the same each time: "mongodb", "waiting: log"
  std::string text;   ///< in words
  friend bool operator==(const Condition&, const Condition&) = default;
};

/// How much there may be, and is.
struct Fill {
  std::int64_t max_messages = 0, max_bytes = 0;     ///< of the embedded queue
  double disk = 0;                                  ///< how full it is, 0 to 1
  std::multimap<std::string, std::string> hosts{};  ///< of each custom action's services and webhooks
};

/// All that is wrong now. What follows from another condition is left out: where a database is away, its messages wait.
/// @param system the answer of system.get
std::vector<Condition> conditions_of(std::string_view system, const Fill& fill, const AlertOptions& options);

/// The causes that paused sources and destinations would have if they failed. Nothing shows whether they still do.
std::set<std::string> paused_causes(std::string_view system);

/// The causes of backlogs that conditions_of() leaves out because another condition explains them.
std::set<std::string> explained_causes(std::string_view system, const Fill& fill);

/// Records that a source's server removed before they were read.
/// @param seen the time of the newest loss reported so far; it is advanced
std::vector<Condition> new_losses(std::string_view system, core::Timestamp& seen);

/// What kind of failure a dead letter has: its action and reason without what differs from one to the next.
Condition kind_of(const core::DeadLetter& letter);

}  // namespace flexi::services::alerts
