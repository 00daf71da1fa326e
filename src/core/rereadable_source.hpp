// SPDX-License-Identifier: Apache-2.0
// What lets a shared journal store the offsets of a part's records instead of the records
// (pipeline/cluster/part_recovery.hpp).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/source.hpp"

namespace flexi::core {

/// Error::code of SharedJournal::read() for a batch that has only a locator.
inline constexpr std::string_view kUnwrittenBatch = "unwritten-batch";

/// Implemented by a Source that obeys a PartCheckpoint.
class RereadableSource {
 public:
  struct Range {
    std::int64_t first = 0, end = 0;
  };
  using Ranges = std::map<std::int32_t, Range>;  ///< by partition

  virtual ~RereadableSource() = default;
  /// Adds at least those records of the ranges that the server still has. It changes nothing there.
  virtual Result<void> reread(const Ranges& ranges, Intake& intake) = 0;
};

/// Implemented by an Intake that may commit batches without their records.
class LocatingIntake {
 public:
  virtual ~LocatingIntake() = default;
  virtual std::string accepted_checkpoint() = 0;
};

/// The committed PartCheckpoint, moved back to the first records that are neither in the journal nor delivered. The
/// server may be told only this one.
inline std::string accepted_checkpoint(Intake& intake) {
  auto* locating = dynamic_cast<LocatingIntake*>(&intake);
  return locating ? locating->accepted_checkpoint() : intake.checkpoint();
}

}  // namespace flexi::core
