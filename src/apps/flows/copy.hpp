// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "apps/config/settings.hpp"

namespace flexi::apps {

/// The progress of a copy.
struct Copied {
  std::uint64_t read = 0, duplicates = 0;  ///< in this run; `read` includes the duplicates
  std::int64_t waiting = 0, failed = 0;    ///< summed over the destinations, including earlier runs
  bool ended = false;                      ///< the source has ended, and nothing is waiting
  std::string source_failure{};
  std::string folder{};  ///< of its state
};

/// Moves messages from a source to destinations until the source ends or a signal arrives. The same copy resumes where it stopped.
/// @param report called every second
core::Result<Copied> copy(Settings settings, const std::string& from, const std::vector<std::string>& to, const std::function<void(const Copied&)>& report);

}  // namespace flexi::apps
