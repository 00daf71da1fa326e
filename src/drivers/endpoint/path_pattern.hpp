// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace flexi::drivers {

// Patterns have *, ? and […] within a name, and ** for any number of folders. Wildcards match no hidden names, and **
// follows no symbolic links.

/// The paths that may match, unsorted; they need not exist.
/// @param problem see note_unreadable()
std::vector<std::string> expand_pattern(const std::string& pattern, std::string& problem);
bool matches_pattern(const std::string& pattern, const std::string& path);
/// A glob for TargetPattern::overlaps() that matches at least the same paths.
std::string widened_pattern(std::string glob);
/// Sets an empty `problem`, unless the error says that the path does not exist.
/// @param error an errno
void note_unreadable(const std::string& path, int error, std::string& problem);

}  // namespace flexi::drivers
