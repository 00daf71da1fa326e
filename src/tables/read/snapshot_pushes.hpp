// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "core/source.hpp"

namespace flexi::tables {

/// Whether to push a full batch before the page's query has ended. A push can block, and the query holds a snapshot
/// and a lock. So the batch keeps growing, unless the push cannot block, a limit must stop the read, or the page is
/// much larger than expected.
inline bool should_push_in_snapshot(const core::Intake& intake, std::size_t unpushed_bytes) {
  constexpr std::size_t kMaxUnpushedBytes = 16 << 20;
  return intake.capacity() > 0 || intake.remaining() || unpushed_bytes > kMaxUnpushedBytes;
}

}  // namespace flexi::tables
