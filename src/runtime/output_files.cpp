// SPDX-License-Identifier: Apache-2.0
#include "runtime/output_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "runtime/folder_sync.hpp"

namespace flexi::runtime {

namespace {

constexpr mode_t kPrivateUmask = S_IRWXG | S_IRWXO;

/// Like the umask itself, these belong to the process.
struct OutputPolicy {
  std::atomic<mode_t> users_umask = kPrivateUmask;
  std::atomic<bool> is_for_user = false;
};

OutputPolicy& output_policy() {
  static OutputPolicy policy;
  return policy;
}

std::filesystem::path folder_above(const std::string& path) { return std::filesystem::path(path).parent_path() / "."; }

/// The kernel has then applied that instead of the umask. Source: umask(2)
bool inherits_acl(const std::string& path) {
  return ::getxattr(folder_above(path).c_str(), "system.posix_acl_default", nullptr, 0) > 0;
}

core::Error folder_not_written(const std::string& folder) {
  return core::unavailable("the folder " + folder + " can't be written: " + std::strerror(errno));
}

}  // namespace

void make_new_files_private() { output_policy().users_umask = ::umask(kPrivateUmask); }

void write_outputs_for_user() { output_policy().is_for_user = true; }

void set_output_permissions(const std::string& path) {
  struct stat status{};
  if (!output_policy().is_for_user || inherits_acl(path) || ::stat(path.c_str(), &status) != 0) return;
  const mode_t wanted = S_ISDIR(status.st_mode) ? ACCESSPERMS : DEFFILEMODE;
  const mode_t inherited = status.st_mode & S_ISGID;
  ::chmod(path.c_str(), inherited | (wanted & ~output_policy().users_umask));  // some file systems have no permissions
}

int open_or_create(const std::string& path, int flags, FileRole role) {
  if (role == FileRole::state) return ::open(path.c_str(), flags | O_CREAT, S_IRUSR | S_IWUSR);
  const bool is_new = ::access(path.c_str(), F_OK) != 0;
  const int fd = ::open(path.c_str(), flags | O_CREAT, DEFFILEMODE);
  if (fd >= 0 && is_new) set_output_permissions(path);
  return fd;
}

bool make_folder(const std::string& path, FileRole role) {
  if (::mkdir(path.c_str(), role == FileRole::state ? S_IRWXU : ACCESSPERMS) != 0) return false;
  if (role == FileRole::output) set_output_permissions(path);
  return true;
}

core::Result<void> create_folders(const std::string& path, FileRole role) {
  for (auto end = path.find('/', 1); end != path.npos; end = path.find('/', end + 1)) {
    const std::filesystem::path folder = path.substr(0, end);
    const bool exists = ::access(folder.c_str(), F_OK) == 0;
    if (!exists && !make_folder(folder, role) && errno != EEXIST) return folder_not_written(folder);
    // An empty folder is new, or its creator may have been killed before this sync.
    if (std::error_code ignored; std::filesystem::is_empty(folder, ignored) && !sync_folder(folder.parent_path()))
      return folder_not_written(folder);
  }
  return core::ok();
}

bool can_create_output(const std::string& path) {
  for (auto folder = std::filesystem::path(path).parent_path(); ::access((folder / ".").c_str(), W_OK) != 0;
       folder = folder.parent_path())
    if (errno != ENOENT || !output_policy().is_for_user || !folder.has_relative_path()) return false;
  return true;
}

core::Result<void> prepare_output_folder(const std::string& path) {
  if (!output_policy().is_for_user || ::access(folder_above(path).c_str(), F_OK) == 0) return core::ok();
  return create_folders(path, FileRole::output);
}

}  // namespace flexi::runtime
