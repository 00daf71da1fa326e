// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

namespace flexi::tables {

/// A server ends a destination's transaction, and so frees its locks, once our process has been silent for this long.
inline constexpr std::chrono::seconds kWriteStallTimeout{30};
/// Work that holds a transaction open without using it sends a statement this often.
inline constexpr std::chrono::seconds kWriteKeepAliveInterval{5};

}  // namespace flexi::tables
