// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "core/destination.hpp"
#include "core/timestamp.hpp"

namespace flexi::tables {

/// A writer's row of `flexiconnect_cursors`.
struct WriterCursor {
  std::int64_t last_offset = -1, accepted_until = 0;

  /// A data folder that was rolled back reuses offsets, but for records that were accepted later.
  bool covers(const core::Outgoing& outgoing) const {
    return static_cast<std::int64_t>(outgoing.offset) <= last_offset &&
           core::to_unix_micros(outgoing.accepted_at) <= accepted_until;
  }
  void pass(const core::Outgoing& outgoing) {
    last_offset = static_cast<std::int64_t>(outgoing.last_offset());
    accepted_until = std::max(accepted_until, core::to_unix_micros(outgoing.accepted_at));
  }
};

using WriterCursors = std::map<std::string, WriterCursor>;

}  // namespace flexi::tables
