// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/spool_intake.hpp"

namespace flexi::engine {

/// A table without steps, which TableScan::split() has divided.
struct RangeReads {
  tables::TableScan& scan;
  std::vector<std::string> conditions;
  SpoolIntake::Parts intake;  ///< of the whole table
  rows::SpoolFile& file;      ///< of its spool
  std::size_t jobs = 1;
  core::Diagnostics diagnostics{};
  core::InputObserver* observer = nullptr;  ///< is called by one thread at a time, or null
  bool is_selective = false;                ///< the source works longer to find a row than the destination to take it
};

/// Reads several ranges at once. The spool gets them in their order.
/// @return how many rows they have
core::Result<std::int64_t> read_ranges(const RangeReads& reads);

}  // namespace flexi::engine
