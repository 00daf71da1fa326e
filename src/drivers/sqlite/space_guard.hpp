// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "core/disk_space.hpp"
#include "core/result.hpp"
#include "drivers/sqlite/connection.hpp"
#include "drivers/sqlite/free_pages.hpp"
#include "drivers/sqlite/raw_file.hpp"

namespace flexi::drivers::sqlite {

/// Keeps a database writable on a small or nearly full disk. Even a deletion needs room in the log, and the log can be
/// emptied only if the database file has room for its pages. With ample space, this only measures now and then.
/// Lifetime/threads: outlives the database's connections; space() from any thread, the rest with the writer's
/// connection
class SpaceGuard {
 public:
  explicit SpaceGuard(std::string path);

  /// Before and after a transaction: truncates the log and deallocates free pages, if the disk needs their space.
  void reclaim(Connection& writer);
  /// Before COMMIT.
  /// @return core::kDiskFull if the transaction adds pages that a checkpoint might not be able to store
  core::Result<void> check_growth(Connection& writer);
  core::DiskSpace space();

 private:
  using Clock = std::chrono::steady_clock;
  /// In bytes.
  struct Usage {
    std::int64_t available = core::DiskSpace::kUnlimited;
    std::int64_t writable = core::DiskSpace::kUnlimited;  ///< includes what the file system keeps for root, for root
    std::int64_t wal = 0;
    std::int64_t reusable = 0;  ///< inside the database file; negative if it must grow at the next checkpoint
  };
  Usage measure() const;
  /// Measures, and updates what space() returns.
  Usage refresh(const PageCounts& counts);

  const std::string path_, wal_path_;
  std::optional<RawFile> file_;
  bool is_ample_ = false;
  Clock::time_point next_reclaim_{}, next_truncation_{};
  std::int64_t unreclaimable_bytes_ = 0;  ///< what the last deallocation left reusable

  std::mutex mutex_;   ///< the following members
  PageCounts counts_;  ///< as of the last commit; only the writer changes it
  Usage usage_;
  Clock::time_point measured_at_{};
};

}  // namespace flexi::drivers::sqlite
