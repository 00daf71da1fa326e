// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

namespace flexi::core {

/// A capability of a Source whose checkpoints name the file or table that they belong to.
class CheckpointLineage {
 public:
  virtual ~CheckpointLineage() = default;
  /// Whether both are positions in the same data, whatever addresses they were read from.
  /// @return none if they do not show it
  virtual std::optional<bool> is_same_data(const std::string& one, const std::string& other) const = 0;
};

}  // namespace flexi::core
