// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "core/result.hpp"
#include "core/source.hpp"
#include "formats/partition_folders.hpp"
#include "formats/read_options.hpp"

namespace flexi::formats {

/// A complete, immutable file that is read from its start.
struct ObjectInput {
  std::string_view name;       ///< for errors and origin(); its extension decides `format=auto`
  std::string_view partition;  ///< core::Origin::partition
  PartitionFolders& folders;
  /// The records before it are skipped, and it advances as records are added. It counts a text's bytes, or a binary
  /// format's records.
  std::uint64_t position = 0;
  /// @return valid until the next call; empty at the end
  std::function<core::Result<std::string_view>()> read{};
  std::function<void()> push{};  ///< called when the intake's batch is full
};

/// Adds an object's records, in any format. Errors begin with its name.
/// @return invalid_argument if the rest is damaged; cancelled if the intake is stopping
core::Result<void> read_object(ObjectInput& input, const ReadOptions& options, core::Intake& intake);

}  // namespace flexi::formats
