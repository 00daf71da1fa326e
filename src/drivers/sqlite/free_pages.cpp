// SPDX-License-Identifier: Apache-2.0
#include "drivers/sqlite/free_pages.hpp"

#include <sqlite3.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <vector>

#include "drivers/sqlite/wal_merge.hpp"

namespace flexi::drivers::sqlite {

namespace {

core::Result<std::int64_t> read_pragma(Connection& connection, std::string_view sql) {
  auto row = connection.use(sql);
  FLEXI_TRY(row.step());
  return row.integer(0);
}

/// For each page from the first, whether it is a leaf of the freelist, whose content SQLite never uses.
/// Source: https://sqlite.org/fileformat.html sections 1.3 and 1.5
core::Result<std::vector<bool>> find_free_leaves(const RawFile& database, const PageCounts& counts) {
  constexpr std::size_t kFirstTrunkOffset = 32;
  const auto unreadable = core::internal("the database's list of free pages cannot be read: restore a backup");
  std::string page(counts.page_bytes, '\0');
  if (!database.read(0, page)) return unreadable;
  std::vector<bool> is_leaf(counts.pages);
  std::int64_t found = 0;
  for (auto trunk = big_endian_at(page, kFirstTrunkOffset); trunk != 0; trunk = big_endian_at(page, 0)) {
    if (!database.read((trunk - 1) * counts.page_bytes, page)) return unreadable;
    const std::int64_t leaves = big_endian_at(page, 4);
    found += 1 + leaves;
    if (found > counts.free_pages || 8 + 4 * leaves > counts.page_bytes) return unreadable;
    for (std::int64_t i = 0; i < leaves; ++i) {
      const auto leaf = big_endian_at(page, 8 + 4 * i);
      if (leaf < 2 || leaf > counts.pages) return unreadable;
      is_leaf[leaf - 1] = true;
    }
  }
  if (found != counts.free_pages) return unreadable;
  return is_leaf;
}

/// Requires the write lock.
core::Result<void> punch_holes(Connection& connection, const RawFile& database) {
  // With an empty log, the file is current and synced, and no reader has an older view that needs a free page.
  std::error_code failed;
  if (std::filesystem::file_size(sqlite3_filename_wal(sqlite3_db_filename(connection.handle(), "main")), failed) != 0)
    return core::unavailable("the database is in use: stop the other process, and try again");
  FLEXI_TRY(const auto counts, PageCounts::of(connection));
  FLEXI_TRY(const auto is_leaf, find_free_leaves(database, counts));
  for (auto first = std::ranges::find(is_leaf, true); first != is_leaf.end();) {
    const auto end = std::find(first, is_leaf.end(), false);
    const auto offset = (first - is_leaf.begin()) * counts.page_bytes, bytes = (end - first) * counts.page_bytes;
    if (::fallocate(database.fd(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, bytes) != 0)
      return core::unimplemented("the file system cannot free parts of a file", std::strerror(errno));
    first = std::find(end, is_leaf.end(), true);
  }
  database.sync();  // some file systems count the space as free only then
  return core::ok();
}

}  // namespace

core::Result<PageCounts> PageCounts::of(Connection& connection) {
  PageCounts counts;
  FLEXI_TRY(counts.pages, read_pragma(connection, "PRAGMA page_count"));
  FLEXI_TRY(counts.free_pages, read_pragma(connection, "PRAGMA freelist_count"));
  FLEXI_TRY(counts.page_bytes, read_pragma(connection, "PRAGMA page_size"));
  return counts;
}

std::int64_t allocated_bytes(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 ? status.st_blocks * S_BLKSIZE : 0;
}

bool truncate_wal(Connection& connection) {
  constexpr int kWaitMs = 200;
  const auto usual_wait_ms = read_pragma(connection, "PRAGMA busy_timeout");
  if (!usual_wait_ms) return false;
  auto* handle = connection.handle();
  sqlite3_busy_timeout(handle, kWaitMs);
  const int code = sqlite3_wal_checkpoint_v2(handle, nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
  sqlite3_busy_timeout(handle, static_cast<int>(usual_wait_ms.value()));
  return code == SQLITE_OK;
}

core::Result<void> deallocate_free_pages(Connection& connection, const RawFile& database) {
  FLEXI_TRY(connection.execute("BEGIN IMMEDIATE"));
  auto punched = punch_holes(connection, database);
  FLEXI_TRY(connection.execute("ROLLBACK"));
  return punched;
}

core::Result<void> compact_database(const std::string& path) {
  FLEXI_TRY(empty_wal_on_full_disk(path));
  const RawFile file(path);
  FLEXI_TRY(const auto connection, Connection::open(path, Connection::Mode::read_write));
  FLEXI_TRY(const auto counts, PageCounts::of(*connection));
  truncate_wal(*connection);
  const auto deallocated = deallocate_free_pages(*connection, file);
  // VACUUM writes all rows to the log, and from there to pages that may be holes.
  std::error_code failed;
  const auto available = static_cast<std::int64_t>(std::filesystem::space(path, failed).available);
  const bool has_room = available > 2 * counts.used_bytes() + counts.used_bytes() / 8;
  if (deallocated && !has_room) return core::ok();
  auto rewritten = connection->execute("VACUUM");
  return deallocated ? core::ok() : rewritten;
}

}  // namespace flexi::drivers::sqlite
