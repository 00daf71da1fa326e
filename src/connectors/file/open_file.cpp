// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/open_file.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <boost/crc.hpp>
#include <cerrno>
#include <csignal>

#include "connectors/file/content_hash.hpp"

namespace flexi::connectors::file {

namespace {

constexpr std::uint32_t kNetworkFileSystems[] = {NFS_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC};

core::Timestamp time_of(const statx_timestamp& time) {
  return core::Timestamp(std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec));
}

std::optional<FileStatus> status_at(int folder, const char* path, int flags) {
  struct statx status{};
  if (::statx(folder, path, flags, STATX_BASIC_STATS | STATX_BTIME, &status) != 0) return std::nullopt;
  using std::to_string;
  return FileStatus{.identity = to_string(status.stx_dev_major) + '.' + to_string(status.stx_dev_minor) + '.' +
                                to_string(status.stx_ino) + '.' + to_string(status.stx_btime.tv_sec) + '.' +
                                to_string(status.stx_btime.tv_nsec),
                    .size = static_cast<std::int64_t>(status.stx_size),
                    .modified = time_of(status.stx_mtime),
                    .changed = time_of(status.stx_ctime),
                    .is_regular = S_ISREG(status.stx_mode),
                    .is_folder = S_ISDIR(status.stx_mode),
                    .is_deleted = status.stx_nlink == 0};
}

}  // namespace

OpenFile::~OpenFile() {
  if (fd_ >= 0) ::close(fd_);
}

std::string identity_of(const OpenFile& file) { return status_of(file).value_or(FileStatus()).identity; }
std::string identity_of(const std::string& path) { return status_of(path).value_or(FileStatus()).identity; }

std::int64_t size_of(const OpenFile& file) {
  struct stat status{};
  return ::fstat(file.fd(), &status) == 0 ? status.st_size : 0;
}

std::string bytes_at(const OpenFile& file, std::int64_t offset, std::size_t count) {
  std::string bytes(count, '\0');
  std::size_t size = 0;
  while (size < count) {
    const auto got = ::pread(file.fd(), bytes.data() + size, count - size, offset + static_cast<std::int64_t>(size));
    if (got <= 0) break;
    size += static_cast<std::size_t>(got);
  }
  bytes.resize(size);
  return bytes;
}

std::size_t write_all(const OpenFile& file, std::string_view bytes) {
  std::size_t written = 0;
  while (written < bytes.size()) {
    const auto count = ::write(file.fd(), bytes.data() + written, bytes.size() - written);
    if (count > 0) written += static_cast<std::size_t>(count);
    else if (count == 0 || errno != EINTR) break;
  }
  return written;
}

std::uint32_t checksum_of(std::string_view bytes) {
  boost::crc_32_type crc;
  crc.process_bytes(bytes.data(), bytes.size());
  return crc.checksum();
}

OpenFile open_to_read(const std::string& path) {
  return OpenFile(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
}

bool is_readable(const OpenFile& file, std::chrono::milliseconds timeout) {
  pollfd readable{.fd = file.fd(), .events = POLLIN, .revents = 0};
  return ::poll(&readable, 1, static_cast<int>(timeout.count())) > 0;
}

std::optional<bool> has_writer(const OpenFile& file) {
  // Network file systems refuse leases for reasons of their own.
  struct statfs system{};
  if (::fstatfs(file.fd(), &system) != 0 ||
      std::ranges::count(kNetworkFileSystems, static_cast<std::uint32_t>(system.f_type)) > 0)
    return std::nullopt;
  // The kernel refuses a read lease while the file is open for writing. A writer that arrives now raises a signal;
  // SIGURG is ignored by default.
  ::fcntl(file.fd(), F_SETSIG, SIGURG);
  if (::fcntl(file.fd(), F_SETLEASE, F_RDLCK) != 0) return errno == EAGAIN ? std::optional(true) : std::nullopt;
  ::fcntl(file.fd(), F_SETLEASE, F_UNLCK);
  return false;
}

std::uint64_t FileStatus::stamp() const {
  return fingerprint(identity + " " + std::to_string(size) + " " + std::to_string(modified.time_since_epoch().count()),
                     static_cast<std::uint64_t>(changed.time_since_epoch().count()));
}

std::optional<FileStatus> status_of(const std::string& path) { return status_at(AT_FDCWD, path.c_str(), 0); }
std::optional<FileStatus> status_of(const OpenFile& file) { return status_at(file.fd(), "", AT_EMPTY_PATH); }

}  // namespace flexi::connectors::file
