// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace flexi::apps::cli {

/// Defined by the build (cmake/WriteBuildInfo.cmake).
extern const char* const kCommit;     ///< abbreviated; "unknown" outside a Git checkout
extern const char* const kBuildType;  ///< "release", "quick" or "sanitizer"

}  // namespace flexi::apps::cli
