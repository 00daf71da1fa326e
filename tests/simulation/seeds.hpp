// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

namespace flexi::simulation {

inline std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text && *text ? std::stoull(text) : otherwise;
}

inline std::uint64_t first_seed() { return from_environment("FLEXI_SIMULATION_SEED", 0); }

/// `make test` without SLOW=yes runs only a share of the schedules.
inline std::uint64_t schedule_count(std::uint64_t full) {
  return from_environment("FLEXI_SIMULATION_SCHEDULES", full * from_environment("FLEXI_SIMULATION_PERCENT", 100) / 100);
}

}  // namespace flexi::simulation
