// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace flexi::drivers::sqlite {

/// One of SQLite's files, opened without SQLite. Closing a database file releases all POSIX locks that the process has
/// on it, so this must outlive the connections' work. Failures set errno.
class RawFile {
 public:
  explicit RawFile(const std::string& path) : fd_(::open(path.c_str(), O_RDWR | O_CLOEXEC)) {}
  RawFile(const RawFile&) = delete;
  RawFile& operator=(const RawFile&) = delete;
  ~RawFile() {
    if (is_open()) ::close(fd_);
  }

  bool is_open() const { return fd_ >= 0; }
  int fd() const { return fd_; }
  std::int64_t size() const { return ::lseek(fd_, 0, SEEK_END); }
  /// Fills all of `bytes`.
  bool read(std::int64_t offset, std::string& bytes) const {
    return ::pread(fd_, bytes.data(), bytes.size(), offset) == std::ssize(bytes);
  }
  bool write(std::int64_t offset, std::string_view bytes) const {
    return ::pwrite(fd_, bytes.data(), bytes.size(), offset) == std::ssize(bytes);
  }
  bool sync() const { return ::fsync(fd_) == 0; }
  /// Also syncs.
  bool resize(std::int64_t bytes) const { return ::ftruncate(fd_, bytes) == 0 && sync(); }

 private:
  const int fd_;
};

inline std::uint32_t big_endian_at(std::string_view bytes, std::size_t offset) {
  std::uint32_t value = 0;
  for (const char byte : bytes.substr(offset, 4)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

}  // namespace flexi::drivers::sqlite
