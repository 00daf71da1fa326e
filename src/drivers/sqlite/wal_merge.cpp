// SPDX-License-Identifier: Apache-2.0
#include "drivers/sqlite/wal_merge.hpp"

#include <sqlite3.h>
#include <sys/file.h>

#include <bit>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <unordered_set>

#include "drivers/sqlite/connection.hpp"
#include "drivers/sqlite/raw_file.hpp"
#include "runtime/folder_sync.hpp"

namespace flexi::drivers::sqlite {

namespace {

constexpr std::int64_t kWalHeaderBytes = 32, kFrameHeaderBytes = 24;

core::Error merge_failure(const std::string& database) {
  const std::string reason = std::strerror(errno);
  return core::unavailable("the latest writes cannot be merged into " + database + ": " + reason +
                           " (free some space on its disk, keep all of its files, and start again)");
}

bool sync_folder_of(const std::string& file) { return runtime::sync_folder(std::filesystem::path(file).parent_path()); }

struct WalHeader {
  std::string bytes = std::string(kWalHeaderBytes, '\0');

  bool read(const RawFile& wal) {
    constexpr std::uint32_t kMagic = 0x377f0683;
    return wal.read(0, bytes) && (big_endian_at(bytes, 0) | 1) == kMagic && page_bytes() >= 512 &&
           page_bytes() <= 65'536;
  }
  bool is_big_endian() const { return (big_endian_at(bytes, 0) & 1) != 0; }
  std::int64_t page_bytes() const { return big_endian_at(bytes, 8); }
  std::int64_t frame_bytes() const { return kFrameHeaderBytes + page_bytes(); }
  std::string_view salt() const { return std::string_view(bytes).substr(16, 8); }
};

/// Source: https://sqlite.org/fileformat.html section 4.2
struct WalChecksum {
  bool is_big_endian;
  std::uint32_t first = 0, second = 0;

  void add(std::string_view bytes) {
    const auto word_at = [&](std::size_t offset) {
      const auto word = big_endian_at(bytes, offset);
      return is_big_endian ? word : std::byteswap(word);
    };
    for (std::size_t offset = 0; offset + 8 <= bytes.size(); offset += 8) {
      first += word_at(offset) + second;
      second += word_at(offset + 4) + first;
    }
  }
  bool matches(std::string_view stored) const {
    return first == big_endian_at(stored, 0) && second == big_endian_at(stored, 4);
  }
};

struct LastCommit {
  std::int64_t wal_bytes, database_bytes;
};

/// @return none if the log has no commit, or cannot be read
std::optional<LastCommit> find_last_commit(const RawFile& wal) {
  WalHeader header;
  if (!header.read(wal)) return std::nullopt;
  WalChecksum checksum{header.is_big_endian()};
  checksum.add(header.bytes.substr(0, 24));
  std::optional<LastCommit> last;
  std::string buffer(header.frame_bytes(), '\0');
  for (auto end = kWalHeaderBytes + header.frame_bytes(); end <= wal.size(); end += header.frame_bytes()) {
    if (!wal.read(end - header.frame_bytes(), buffer)) return std::nullopt;
    const std::string_view frame = buffer;
    checksum.add(frame.substr(0, 8));
    checksum.add(frame.substr(kFrameHeaderBytes));
    if (frame.substr(8, 8) != header.salt() || !checksum.matches(frame.substr(16))) break;
    if (const auto pages = big_endian_at(frame, 4); pages > 0) last = LastCommit{end, pages * header.page_bytes()};
  }
  return last;
}

bool mark_superseded_frames(const RawFile& wal, const WalHeader& header, std::int64_t database_pages) {
  const std::string superseded(4, '\0');
  std::string number(4, '\0');
  std::unordered_set<std::uint32_t> later;
  for (auto frame = wal.size() - header.frame_bytes(); frame >= kWalHeaderBytes; frame -= header.frame_bytes()) {
    if (!wal.read(frame, number)) return false;
    const auto page = big_endian_at(number, 0);
    const bool is_last = later.insert(page).second;
    if (is_last && page <= database_pages) continue;
    if (!wal.write(frame, superseded)) return false;
  }
  return wal.sync();
}

/// Moves pages until the disk is full, and then frees their frames.
/// @return false if none could be moved
bool move_last_frames(const RawFile& wal, const WalHeader& header, const RawFile& database) {
  std::string frame(header.frame_bytes(), '\0');
  auto end = wal.size();
  for (; end > kWalHeaderBytes; end -= header.frame_bytes()) {
    if (!wal.read(end - header.frame_bytes(), frame)) return false;
    const auto page = big_endian_at(frame, 0);
    if (page == 0) continue;
    errno = ENOSPC;  // a short write sets none
    if (!database.write((page - 1) * header.page_bytes(), std::string_view(frame).substr(kFrameHeaderBytes))) break;
  }
  return end < wal.size() && database.sync() && wal.resize(end);
}

bool has_room_for_checkpoint(const std::string& database) {
  std::error_code failed;
  const auto wal_bytes = std::filesystem::file_size(database + "-wal", failed);
  return failed || wal_bytes <= std::filesystem::space(database, failed).available;
}

}  // namespace

core::Result<void> begin_wal_merge(const std::string& database) {
  const auto wal_path = database + "-wal";
  const RawFile wal(wal_path), file(database);
  const auto commit = find_last_commit(wal);
  if (!commit) return merge_failure(database);
  if (!wal.resize(commit->wal_bytes) || !file.resize(commit->database_bytes)) return merge_failure(database);
  ::unlink((database + "-shm").c_str());  // only an index of the log; its space takes the first pages
  if (std::rename(wal_path.c_str(), (database + kMergeSuffix).c_str()) != 0) return merge_failure(database);
  return core::ok();
}

core::Result<void> finish_wal_merge(const std::string& database) {
  const auto path = database + kMergeSuffix;
  const auto is_pending = [&path] { return ::access(path.c_str(), F_OK) == 0; };
  if (!is_pending()) return core::ok();
  const RawFile wal(path);
  const bool is_locked = wal.is_open() && ::flock(wal.fd(), LOCK_EX) == 0;
  if (!is_pending()) return core::ok();  // another process has finished it
  WalHeader header;
  if (!is_locked || !header.read(wal) || !sync_folder_of(database)) return merge_failure(database);
  const RawFile file(database);
  if (!file.is_open()) return merge_failure(database);
  if (!mark_superseded_frames(wal, header, file.size() / header.page_bytes())) return merge_failure(database);
  while (wal.size() > kWalHeaderBytes)
    if (!move_last_frames(wal, header, file)) return merge_failure(database);
  if (::unlink(path.c_str()) != 0 || !sync_folder_of(database)) return merge_failure(database);
  return core::ok();
}

core::Result<void> empty_wal_on_full_disk(const std::string& database) {
  FLEXI_TRY(finish_wal_merge(database));
  if (has_room_for_checkpoint(database)) return core::ok();
  FLEXI_TRY(auto connection, Connection::open(database, Connection::Mode::read_write));
  auto* handle = connection->handle();
  sqlite3_busy_timeout(handle, 0);
  sqlite3_db_config(handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  const auto locked = connection->execute("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; ROLLBACK");
  if (!locked) return core::ok();  // if it is damaged, opening it will say so
  const int code = sqlite3_wal_checkpoint_v2(handle, nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
  if (code != SQLITE_FULL) return core::ok();
  FLEXI_TRY(begin_wal_merge(database));
  connection.reset();
  return finish_wal_merge(database);
}

}  // namespace flexi::drivers::sqlite
