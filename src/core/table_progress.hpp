// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace flexi::core {

/// How far a change source has read one of its tables. The counts are those of this run.
struct TableProgress {
  enum class State { waiting, copying, following, failing };
  std::string name;
  State state = State::waiting;
  std::uint64_t copied_rows = 0, estimated_rows = 0, changes = 0;
};

}  // namespace flexi::core
