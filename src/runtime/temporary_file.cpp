// SPDX-License-Identifier: Apache-2.0
#include "runtime/temporary_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>

namespace flexi::runtime {

/// /tmp is often in memory.
std::string temporary_folder() {
  if (const char* named = std::getenv("TMPDIR"); named && *named) return named;
  return ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

namespace {

core::Error temporary_file_failure() {
  const std::string reason = std::strerror(errno);
  return core::unavailable("a temporary file in " + temporary_folder() + " can't be used: " + reason +
                           " (set TMPDIR to a writable folder with free space)");
}

}  // namespace

core::Result<TemporaryFile> TemporaryFile::create() {
  const auto folder = temporary_folder();
  if (const int fd = ::open(folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600); fd >= 0) return TemporaryFile(fd);
  auto path = folder + "/flexiconnect-XXXXXX";
  const int fd = ::mkostemp(path.data(), O_CLOEXEC);
  if (fd < 0) return temporary_file_failure();
  ::unlink(path.c_str());
  return TemporaryFile(fd);
}

core::Result<TemporaryFile> TemporaryFile::create_near(const std::string& folder) {
  std::error_code unknown;
  auto existing = std::filesystem::absolute(folder, unknown);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, unknown)) existing = existing.parent_path();
  const int fd = ::open(existing.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0) return create();
  return TemporaryFile(fd, folder);
}

core::Result<void> TemporaryFile::check_folder() {
  FLEXI_TRY(const auto file, create());
  return file.append("\n");  // a full disk still creates empty files
}

TemporaryFile::~TemporaryFile() {
  if (fd_ >= 0) ::close(fd_);
}

core::Result<void> TemporaryFile::append(std::string_view bytes) const {
  while (!bytes.empty()) {
    const auto count = ::write(fd_, bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) return failure();
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return core::ok();
}

core::Result<void> TemporaryFile::copy_to(const Sink& sink) const {
  std::string buffer(std::size_t{256} << 10, '\0');
  for (off_t offset = 0;;) {
    const auto count = ::pread(fd_, buffer.data(), buffer.size(), offset);
    if (count < 0) return failure();
    if (count == 0) return core::ok();
    FLEXI_TRY(sink({buffer.data(), static_cast<std::size_t>(count)}));
    offset += count;
  }
}

core::Result<void> TemporaryFile::write_at(std::size_t offset, std::string_view bytes) const {
  for (std::size_t done = 0; done < bytes.size();) {
    const auto count = ::pwrite(fd_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (count < 0 && errno != EINTR) return failure();
    if (count > 0) done += static_cast<std::size_t>(count);
  }
  return core::ok();
}

core::Result<void> TemporaryFile::read_at(std::size_t offset, std::span<char> bytes) const {
  const auto count = ::pread(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
  if (count != std::ssize(bytes)) return failure();
  return core::ok();
}

core::Error TemporaryFile::failure() const {
  if (near_.empty()) return temporary_file_failure();
  const std::string reason = std::strerror(errno);
  return core::unavailable("a file in " + near_ + " can't be written: " + reason);
}

core::Result<void> ExtentFile::make_room() {
  constexpr std::size_t kMinSegmentBytes = 8 << 20, kShareOfEarlierBytes = 8;
  if (!segments_.empty()) {
    const auto begin = segments_.begin()->first;
    if (size_ - begin < std::max(kMinSegmentBytes, begin / kShareOfEarlierBytes)) return core::ok();
  }
  FLEXI_TRY(auto file, near_.empty() ? TemporaryFile::create() : TemporaryFile::create_near(near_));
  if (!segments_.empty() && segments_.begin()->second.used_bytes == 0) segments_.erase(segments_.begin());
  segments_.emplace(size_, Segment{std::move(file)});
  return core::ok();
}

core::Result<ExtentFile::Extent> ExtentFile::append(std::string_view bytes) {
  if (bytes.empty()) return Extent();
  std::unique_lock lock(mutex_);
  FLEXI_TRY(make_room());
  auto& [begin, segment] = *segments_.begin();
  const Extent extent{.offset = size_, .size = bytes.size()};
  size_ += extent.size;
  segment.used_bytes += extent.size;
  lock.unlock();
  FLEXI_TRY(segment.file.write_at(extent.offset - begin, bytes));
  return extent;
}

core::Result<void> ExtentFile::read(Extent extent, std::string& bytes) const {
  bytes.resize(extent.size);
  if (bytes.empty()) return core::ok();
  std::unique_lock lock(mutex_);
  const auto found = segments_.lower_bound(extent.offset);
  if (found == segments_.end()) return core::internal("a temporary file is read after its release");
  const auto& [begin, segment] = *found;
  lock.unlock();
  return segment.file.read_at(extent.offset - begin, bytes);
}

void ExtentFile::release(Extent extent) {
  if (extent.size == 0) return;
  const std::lock_guard lock(mutex_);
  const auto found = segments_.lower_bound(extent.offset);
  found->second.used_bytes -= extent.size;
  if (found->second.used_bytes == 0 && found != segments_.begin()) segments_.erase(found);
}

}  // namespace flexi::runtime
