// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/result.hpp"

namespace flexi::runtime {

/// Renames a file and never replaces another, on file systems without hard links, too (exFAT, SMB, many a NAS).
/// @return conflict where `to` exists; unavailable
core::Result<void> rename_to_new(const std::string& from, const std::string& to);

/// Gives a file its name when it is whole: what was cut short must not look like it. Both are on the disk when this
/// returns.
/// @return as rename_to_new()
core::Result<void> publish_file(const std::string& partial, const std::string& file);

}  // namespace flexi::runtime
