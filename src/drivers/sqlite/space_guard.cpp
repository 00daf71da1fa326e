// SPDX-License-Identifier: Apache-2.0
#include "drivers/sqlite/space_guard.hpp"

#include <sqlite3.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace flexi::drivers::sqlite {

namespace {

/// More than can be written between two measurements.
constexpr std::int64_t kAmpleBytes = 1 << 30;
constexpr std::chrono::milliseconds kMeasureInterval{100};
/// After a reader, such as a backup, has made the writer wait in vain.
constexpr std::chrono::milliseconds kTruncationPause{1000};
constexpr std::int64_t kMinCommitBytes = 16 << 10, kMinDeallocatedBytes = 64 << 10;

}  // namespace

SpaceGuard::SpaceGuard(std::string path) : path_(std::move(path)), wal_path_(path_ + "-wal") {}

SpaceGuard::Usage SpaceGuard::measure() const {
  struct statvfs disk{};
  if (::statvfs(path_.c_str(), &disk) != 0 || disk.f_blocks == 0 || disk.f_frsize == 0) return {};
  const auto bytes_of = [&disk](std::uint64_t blocks) {
    const std::uint64_t most = core::DiskSpace::kUnlimited / disk.f_frsize;
    return static_cast<std::int64_t>(std::min(blocks, most) * disk.f_frsize);
  };
  const auto wal = allocated_bytes(wal_path_);
  // The bounds matter on file systems that compress or preallocate.
  return {.available = bytes_of(disk.f_bavail),
          .writable = bytes_of(::geteuid() == 0 ? disk.f_bfree : disk.f_bavail),
          .wal = wal,
          .reusable = std::clamp(allocated_bytes(path_) - counts_.used_bytes(), -wal, counts_.free_bytes())};
}

SpaceGuard::Usage SpaceGuard::refresh(const PageCounts& counts) {
  std::lock_guard lock(mutex_);
  counts_ = counts;
  usage_ = measure();
  measured_at_ = Clock::now();
  return usage_;
}

core::DiskSpace SpaceGuard::space() {
  std::lock_guard lock(mutex_);
  if (const auto now = Clock::now(); now - measured_at_ >= kMeasureInterval) {
    usage_ = measure();
    measured_at_ = now;
  }
  const auto for_wal = usage_.available + usage_.wal, free = for_wal + usage_.reusable;
  return {.used_bytes = counts_.used_bytes(),
          .free_bytes = free,
          .commit_bytes = std::max(std::min(for_wal, free) / 16, kMinCommitBytes)};
}

void SpaceGuard::reclaim(Connection& writer) {
  const auto now = Clock::now();
  if (is_ample_ && now < next_reclaim_) return;
  next_reclaim_ = now + kMeasureInterval;
  const auto counts = PageCounts::of(writer);
  if (!counts) return;
  const auto usage = refresh(counts.value());
  is_ample_ = usage.available >= kAmpleBytes + usage.wal;
  if (is_ample_ || now < next_truncation_) return;

  unreclaimable_bytes_ = std::min(unreclaimable_bytes_, std::max<std::int64_t>(usage.reusable, 0));
  const bool needs_free_pages = usage.reusable - unreclaimable_bytes_ > std::max(usage.available, kMinDeallocatedBytes);
  if (!needs_free_pages && usage.wal <= usage.available / 4) return;
  if (!truncate_wal(writer)) {
    if (Clock::now() - now > kMeasureInterval) next_truncation_ = Clock::now() + kTruncationPause;
    return;
  }
  if (needs_free_pages) {
    if (!file_) file_.emplace(path_);
    const auto deallocated = deallocate_free_pages(writer, *file_);
    if (!deallocated && core::is_transient(deallocated.error().kind)) return;
  }
  const auto after = refresh(counts.value());
  if (needs_free_pages) unreclaimable_bytes_ = std::max<std::int64_t>(after.reusable, 0);
}

core::Result<void> SpaceGuard::check_growth(Connection& writer) {
  if (is_ample_) return core::ok();
  FLEXI_TRY(const auto counts, PageCounts::of(writer));
  if (counts.used_bytes() <= counts_.used_bytes()) return core::ok();
  // This puts the pages into the log, except for the first one.
  if (const int code = sqlite3_db_cacheflush(writer.handle()); code != SQLITE_OK) return writer.error(code, "COMMIT");
  const auto usage = measure();
  if (usage.writable >= usage.wal + 2 * counts.page_bytes) return core::ok();
  auto error = writer.error(SQLITE_FULL, "COMMIT");
  error.detail = "the disk is full: " + path_ + " has no room for the new pages";
  return error;
}

}  // namespace flexi::drivers::sqlite
