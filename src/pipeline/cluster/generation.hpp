// SPDX-License-Identifier: Apache-2.0
#pragma once

// A shared journal begins a new generation whenever it may have lost commits. Its rows may then be older, missing, or
// have the ids of other rows, so a process uses only those of the generation that it has reconciled its settings with.
// An embedded journal has only generation 0.

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "core/shared_journal.hpp"

namespace flexi::pipeline {

/// @param version of a row, or Changes::configuration
inline std::uint64_t generation_of(std::uint64_t version) { return version >> core::SharedJournal::kGenerationShift; }

inline bool has_generation(const core::Journal::Snapshot& state, std::uint64_t generation) {
  return std::ranges::all_of(state.flows, [generation](const auto& row) {
    return generation_of(row.version) == generation;
  });
}

inline core::Error other_generation() {
  auto error = core::unavailable("the journal is being read again after a restart or restore of its database");
  error.retry_after = std::chrono::seconds(1);
  return error;
}

}  // namespace flexi::pipeline
