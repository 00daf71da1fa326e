// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/memory_limit.hpp"

#include <algorithm>

namespace flexi::connectors::duckdb {

bool MemoryLimit::count(const Batch& batch) {
  constexpr std::size_t kBytesPerCheck = 32 << 20;
  appended_bytes_ += batch.bytes;
  columns_ = std::max(columns_, batch.columns);
  row_bytes_ = std::max(row_bytes_, batch.bytes / std::max<std::size_t>(batch.rows, 1));
  const auto growth = appended_bytes_ - checked_bytes_ + working_bytes() - checked_working_bytes_;
  if (growth < kBytesPerCheck) return false;
  checked_bytes_ = appended_bytes_;
  checked_working_bytes_ = working_bytes();
  return true;
}

/// Each column has an open block for its values and one for its nulls. Compression holds a whole vector several times.
std::size_t MemoryLimit::working_bytes() const {
  constexpr std::size_t kBytesPerColumn = 512 << 10, kVectorRows = 2'048, kCopiesOfVector = 2;
  return columns_ * kBytesPerColumn + kCopiesOfVector * std::min(appended_bytes_, kVectorRows * row_bytes_);
}

std::uint64_t MemoryLimit::limit_bytes(std::uint64_t pinned_bytes) const {
  constexpr std::uint64_t kSpareBytes = 128 << 20, kJoinBytes = 96 << 20;
  // A join that spills still keeps a block for each partition.
  const auto join_bytes = is_joined_ ? std::min<std::uint64_t>(appended_bytes_, kJoinBytes) + appended_bytes_ / 5 : 0;
  return kSpareBytes + working_bytes() + pinned_bytes + join_bytes;
}

}  // namespace flexi::connectors::duckdb
