// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "engine/sync.hpp"

namespace flexi::engine {

/// Whether it may pass by itself.
bool is_outage(const core::Error& error);
/// The code of an outage that has outlasted the attempts of a run. A job can wait longer.
inline constexpr std::string_view kLongOutage = "long-outage";
/// Marks the error of an API whose attempts are used up, so that the run does not repeat them.
core::Error after_last_attempt(core::Error error);
/// The message, with the detail if that says more.
std::string error_text(const core::Error& error);

/// The pauses between the attempts of a run, which add up to half a minute unless a server asks for more.
class Retries {
 public:
  explicit Retries(const SyncObserver& observer) : observer_(observer) {}

  /// Pauses if another attempt is due.
  /// @return whether it is
  bool pause_after(const core::Error& error);
  /// After a success.
  void reset() { failures_ = 0; }

  auto run(const auto& attempt) {
    auto result = attempt();
    while (!result && pause_after(result.error())) result = attempt();
    if (result) reset();
    return result;
  }

 private:
  const SyncObserver& observer_;
  std::size_t failures_ = 0;
};

/// @return false: it was cut short
bool sleep_unless(const std::function<bool()>& is_stopping, std::chrono::milliseconds time);

}  // namespace flexi::engine
