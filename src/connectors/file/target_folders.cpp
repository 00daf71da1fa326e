// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/target_folders.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "connectors/file/file_names.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

core::Error folder_failure(const std::string& folder) {
  return core::unavailable("the folder " + folder + " can't be written: " + std::strerror(errno));
}

}  // namespace

Result<std::string> probe_folder(const std::string& path) {
  for (std::filesystem::path folder = absolute_path(path); ::access((folder / ".").c_str(), W_OK) != 0;
       folder = folder.parent_path())
    if (errno != ENOENT || !folder.has_relative_path()) return folder_failure(folder);
  return "as files below " + path;
}

Result<bool> check_target_path(const std::string& path, std::size_t fixed_bytes) {
  for (auto end = fixed_bytes; end != path.npos;) {
    end = path.find('/', end + 1);
    const auto part = path.substr(0, end);
    struct stat status{};
    if (::lstat(part.c_str(), &status) != 0) return false;
    if (S_ISLNK(status.st_mode))
      return core::invalid_argument(part + " is a symbolic link, which a template does not follow");
    if (end == path.npos ? !S_ISREG(status.st_mode) : !S_ISDIR(status.st_mode))
      return core::invalid_argument(part + " exists, but is not a " + (end == path.npos ? "regular file" : "folder") +
                                    ": move it, and replay the message");
  }
  return true;
}

}  // namespace flexi::connectors::file
