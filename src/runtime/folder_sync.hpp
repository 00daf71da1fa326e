// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

namespace flexi::runtime {

/// Makes the names in a folder survive a power failure, which syncing a new or renamed file does not. An empty path is
/// the current folder.
/// @return false, with errno set. It is no failure if the folder is unreadable, or if its file system cannot sync
/// folders
inline bool sync_folder(const std::filesystem::path& folder) {
  const int fd = ::open((folder / ".").c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno == EACCES;
  const int code = ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  errno = code;
  return code == 0 || code == EINVAL || code == EOPNOTSUPP;
}

}  // namespace flexi::runtime
