// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>

#include "core/sequential_access.hpp"
#include "pipeline/window.hpp"

namespace flexi::pipeline {

/// The first items that a destination can get as one record (core::RowRun), or else the first alone.
/// @param items not empty
inline std::span<Window::Item> leading_run(std::span<Window::Item> items, std::size_t max_bytes) {
  constexpr std::size_t kMinRows = 128;           // fewer do not pay for the round trips of a bulk load
  constexpr std::size_t kMaxRunBytes = 32 << 10;  // a transaction can end only between records
  const auto& first = items.front();
  const auto rows = std::min(items.size(), first.row->batch->cell_run_size(first.offset - first.row->first));
  if (rows < kMinRows) return items.first(1);
  std::size_t size = 0, bytes = 0;
  for (const auto& item : items.first(rows)) {
    core::expect_reads_after(&item, sizeof item);
    bytes += item.bytes;
    const bool follows = item.row == first.row && item.offset == first.offset + size;
    if (!follows || item.failures || bytes > std::min(max_bytes, kMaxRunBytes)) break;
    ++size;
  }
  return items.first(std::max<std::size_t>(size, 1));
}

}  // namespace flexi::pipeline
