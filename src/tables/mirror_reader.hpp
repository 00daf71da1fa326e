// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace flexi::tables {

/// Starts the Endpoint::reader of `flexiconnect mirror`. Such a reader has one source, so what it creates on a server
/// is not named after its tables.
inline constexpr std::string_view kMirrorReaderPrefix = "flexiconnect_mirror_";

}  // namespace flexi::tables
