// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace flexi::core {

/// Error::code of a write that was refused for lack of disk space.
inline constexpr std::string_view kDiskFull = "disk_full";

/// The space that a database has on its disk. By default, there is no known limit.
struct DiskSpace {
  static constexpr std::int64_t kUnlimited = std::int64_t{1} << 60;

  std::int64_t used_bytes = 0;
  std::int64_t free_bytes = kUnlimited;    ///< on the disk and inside the database's files
  std::int64_t commit_bytes = kUnlimited;  ///< a size at which several transactions still fit

  /// Reduces the size of a transaction on a small or nearly full disk.
  std::size_t fit_bytes(std::size_t wanted) const { return std::min(wanted, static_cast<std::size_t>(commit_bytes)); }
  std::size_t fit_rows(std::size_t wanted, std::size_t row_bytes) const {
    return std::min(wanted, static_cast<std::size_t>(commit_bytes) / row_bytes + 1);
  }
};

}  // namespace flexi::core
