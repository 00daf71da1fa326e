// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/result.hpp"

namespace flexi::runtime {

std::string temporary_folder();

/// A file without a name in $TMPDIR, or else in /var/tmp or /tmp, which vanishes with the process. All errors are
/// unavailable.
class TemporaryFile {
 public:
  using Sink = std::function<core::Result<void>(std::string_view bytes)>;

  static core::Result<TemporaryFile> create();
  /// On the file system of that folder, which need not exist yet. If that is not possible, as create().
  static core::Result<TemporaryFile> create_near(const std::string& folder);
  /// Whether one can be created and written.
  static core::Result<void> check_folder();
  TemporaryFile(TemporaryFile&& other) noexcept : fd_(std::exchange(other.fd_, -1)), near_(std::move(other.near_)) {}
  TemporaryFile& operator=(TemporaryFile&& other) noexcept {
    std::swap(fd_, other.fd_);
    std::swap(near_, other.near_);
    return *this;
  }
  ~TemporaryFile();

  int fd() const { return fd_; }
  core::Result<void> append(std::string_view bytes) const;
  core::Result<void> copy_to(const Sink& sink) const;
  // These two leave the position of append() as it is.
  core::Result<void> write_at(std::size_t offset, std::string_view bytes) const;
  core::Result<void> read_at(std::size_t offset, std::span<char> bytes) const;

 private:
  explicit TemporaryFile(int fd, std::string near = {}) : fd_(fd), near_(std::move(near)) {}
  core::Error failure() const;

  int fd_;
  std::string near_;  ///< empty: it is in the temporary folder
};

/// Pieces in temporary files, which are created as they are needed. Each file has about an eighth of all earlier bytes,
/// so that release() can return space early. Punching holes instead would first write those bytes to the disk.
/// Lifetime/threads: several threads at once
class ExtentFile {
 public:
  struct Extent {
    std::size_t offset = 0, size = 0;
  };

  /// @param near for TemporaryFile::create_near(); empty: they are in the temporary folder
  explicit ExtentFile(std::string near = {}) : near_(std::move(near)) {}

  core::Result<Extent> append(std::string_view bytes);
  core::Result<void> read(Extent extent, std::string& bytes) const;
  /// Once, after its last read.
  void release(Extent extent);

 private:
  struct Segment {
    TemporaryFile file;
    std::size_t used_bytes = 0;  ///< that have not been released
  };

  core::Result<void> make_room();

  const std::string near_;
  mutable std::mutex mutex_;                                 ///< the next two
  std::map<std::size_t, Segment, std::greater<>> segments_;  ///< by their first offsets, from the last
  std::size_t size_ = 0;
};

}  // namespace flexi::runtime
