// SPDX-License-Identifier: Apache-2.0
#pragma once

// The folders in which a destination creates its files.

#include <cstddef>
#include <string>

#include "core/result.hpp"

namespace flexi::connectors::file {

/// Whether the folder can be written or created.
/// @return as Destination::probe()
core::Result<std::string> probe_folder(const std::string& path);
/// Refuses a symbolic link after the fixed part, which could lead out of it or to another value's file.
/// @return whether the file exists
core::Result<bool> check_target_path(const std::string& path, std::size_t fixed_bytes);

}  // namespace flexi::connectors::file
