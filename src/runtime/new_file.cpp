// SPDX-License-Identifier: Apache-2.0
#include "runtime/new_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

namespace flexi::runtime {

namespace {

/// rename(2) may replace a file, but not one that another has made: the name is taken first, by an empty file of ours.
int rename_over_own(const char* from, const char* to) {
  const int taken = ::open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (taken < 0) return errno;
  ::close(taken);
  if (::rename(from, to) == 0) return 0;
  const int code = errno;
  ::unlink(to);
  return code;
}

int sync(const char* path) {
  const int fd = ::open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno;
  const int code = ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  return code;
}

core::Error cant_write(const std::string& path, int code) {
  return core::unavailable("can't write " + path + ": " + std::strerror(code));
}

}  // namespace

core::Result<void> rename_to_new(const std::string& from, const std::string& to) {
  int code = ::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0 ? 0 : errno;
  // NFS, some of FUSE and old kernels know no flags. Source: rename(2)
  if (code == EINVAL || code == ENOSYS || code == EOPNOTSUPP) code = rename_over_own(from.c_str(), to.c_str());
  if (code == EEXIST) return core::conflict(to + " exists already");
  if (code != 0) return cant_write(to, code);
  return core::ok();
}

core::Result<void> publish_file(const std::string& partial, const std::string& file) {
  if (const int code = sync(partial.c_str()); code != 0) return cant_write(partial, code);
  FLEXI_TRY(rename_to_new(partial, file));
  const auto folder = std::filesystem::path(file).parent_path();
  const int code = sync(folder.empty() ? "." : folder.c_str());
  // Some network file systems sync no folders: they have no state of it to lose. Source: fsync(2)
  if (code != 0 && code != EINVAL && code != EOPNOTSUPP) return cant_write(file, code);
  return core::ok();
}

}  // namespace flexi::runtime
