// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/timestamp.hpp"
#include "services/alerts/conditions.hpp"

namespace flexi::services::alerts {

/// Keeps the alerts of a source or destination open until it makes progress. Its condition also disappears when it
/// reconnects, is reloaded or moves to another process, and when another condition explains it.
/// Lifetime/threads: one thread
class ProgressWatch {
 public:
  /// @param quiet_time after which a source that shows nothing wrong counts as idle, and one that is absent as removed
  explicit ProgressWatch(std::chrono::milliseconds quiet_time) : quiet_time_(quiet_time) {}

  /// @param conditions all that is wrong now
  /// @return the causes that must not end yet
  std::set<std::string> stalled_causes(std::string_view system, const std::vector<Condition>& conditions,
                                       core::Timestamp now);

 private:
  struct Endpoint {
    bool is_source = false;
    bool is_held_up = false;  ///< it is failing, paused or waiting
    bool has_work = false;    ///< or may have
    bool seems_well = false;  ///< a source that is connected and not lagging
    std::int64_t done = 0, pending = 0;
  };
  struct Stall {
    Endpoint endpoint{};  ///< at the last check
    core::Timestamp troubled_at{};
  };
  /// By cause. One address may be an endpoint of several actions.
  static std::map<std::string, Endpoint> endpoints_of(std::string_view system);
  /// @param current null: the endpoint is absent
  bool has_ended(const Stall& stall, const Endpoint* current, core::Timestamp now) const;

  const std::chrono::milliseconds quiet_time_;
  std::map<std::string, Stall> stalls_;  ///< by cause
};

}  // namespace flexi::services::alerts
