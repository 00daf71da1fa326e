// SPDX-License-Identifier: Apache-2.0
#include "apps/server/data_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <vector>

#include "runtime/folder_sync.hpp"

namespace flexi::apps {

namespace fs = std::filesystem;

namespace {

core::Error cant_use(const std::string& path, int code) {
  return core::unavailable("can't use the data folder " + path + ": " + std::strerror(code) + " (set FLEXI_DATA_DIR to a writable folder)");
}

core::Result<void> make_folder(const std::string& path) {
  std::error_code ec;
  if (fs::is_directory(path, ec)) return core::ok();
  std::vector<fs::path> parents;  // of each new folder
  for (fs::path folder = path; folder.has_relative_path() && !fs::exists(folder, ec); folder = parents.back()) parents.push_back(folder.parent_path());
  fs::create_directories(fs::path(path), ec);
  if (ec) return cant_use(path, ec.value());
  fs::permissions(path, fs::perms::owner_all, ec);
  for (const auto& parent : parents)
    if (!runtime::sync_folder(parent)) return cant_use(path, errno);
  return core::ok();
}

}  // namespace

core::Result<DataDirectory> DataDirectory::open(const std::string& path) {
  FLEXI_TRY(make_folder(path));
  const std::string file = path + "/lock";
  const int lock = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock < 0) return cant_use(path, errno);
  if (::flock(lock, LOCK_EX | LOCK_NB) != 0) {
    const int code = errno;
    ::close(lock);
    if (code != EWOULDBLOCK) return cant_use(path, code);
    return core::conflict("another FlexiConnect process is using the data folder " + path + ": stop it, or set FLEXI_DATA_DIR to another folder");
  }
  return DataDirectory(path, lock);
}

core::Result<DataDirectory> DataDirectory::open_shared(const std::string& path, bool create) {
  if (create) {
    FLEXI_TRY(make_folder(path));
  }
  DataDirectory directory(path, -1);
  if (!create && !fs::exists(directory.database_file()))
    return core::not_found("there is no FlexiConnect data in " + path + ": set FLEXI_DATA_DIR (or --data-dir) to the folder that the server uses");
  return directory;
}

DataDirectory::DataDirectory(DataDirectory&& other) noexcept : path_(std::move(other.path_)), lock_(other.lock_) { other.lock_ = -1; }

DataDirectory::~DataDirectory() {
  if (lock_ >= 0) ::close(lock_);
}

bool DataDirectory::has_external_users() const { return ::access((path_ + "/external-users").c_str(), F_OK) == 0; }

void DataDirectory::set_external_users(bool external) const {
  // Only a warning depends on the marker, so a failure is ignored.
  const auto marker = path_ + "/external-users";
  if (!external) ::unlink(marker.c_str());
  else if (const int file = ::open(marker.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600); file >= 0) ::close(file);
}

}  // namespace flexi::apps
