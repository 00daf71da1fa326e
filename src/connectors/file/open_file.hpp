// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/timestamp.hpp"

namespace flexi::connectors::file {

/// An open file, closed with this.
class OpenFile {
 public:
  OpenFile() = default;
  explicit OpenFile(int fd) : fd_(fd) {}
  OpenFile(OpenFile&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  OpenFile& operator=(OpenFile&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~OpenFile();
  explicit operator bool() const { return fd_ >= 0; }
  int fd() const { return fd_; }

 private:
  int fd_ = -1;
};

/// What tells a file from every other, also from a later one of the same name or number: device, inode, and when it was
/// born. Renamed it stays the same.
/// @return empty: it is not there
std::string identity_of(const OpenFile& file);
std::string identity_of(const std::string& path);
std::int64_t size_of(const OpenFile& file);
/// As far as there are so many.
std::string bytes_at(const OpenFile& file, std::int64_t offset, std::size_t count);
/// @return how many bytes were written; if not all, errno says why
std::size_t write_all(const OpenFile& file, std::string_view bytes);
std::uint32_t checksum_of(std::string_view bytes);

/// Does not block on a pipe.
OpenFile open_to_read(const std::string& path);
bool is_readable(const OpenFile& file, std::chrono::milliseconds timeout);
/// Whether any process has the file open for writing. None: that cannot be known, as for another user's file.
std::optional<bool> has_writer(const OpenFile& file);

struct FileStatus {
  std::string identity;  ///< identity_of()
  std::int64_t size = 0;
  core::Timestamp modified{}, changed{};  ///< a rename counts as a change
  bool is_regular = false, is_folder = false, is_deleted = false;

  /// Differs after any change.
  std::uint64_t stamp() const;
};
/// Follows symbolic links.
/// @return none, with errno set, if it cannot be examined
std::optional<FileStatus> status_of(const std::string& path);
std::optional<FileStatus> status_of(const OpenFile& file);

}  // namespace flexi::connectors::file
