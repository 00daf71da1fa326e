// SPDX-License-Identifier: Apache-2.0
// A preloaded library that replaces fsync() and fdatasync(). It records what each call makes durable, and can kill the
// process at a chosen call. disk.py uses the records to simulate a power cut.
//
//   SYNC_RECORDS                       the folder for the records
//   SYNC_KILL_PATH                     a pattern of the paths whose syncs are counted
//   SYNC_KILL_BEFORE, SYNC_KILL_AFTER  the number of the fatal sync, from 1
//
// A record is named after an inode. It holds a file's content, or a line "INODE d|f NAME" for each entry of a folder.
// A hard link "INODE.link" keeps each file's inode from being reused, and lets a deleted file return with its identity.
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>

namespace {

namespace fs = std::filesystem;

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

std::string record_path(const struct stat& status) {
  return variable("SYNC_RECORDS") + "/" + std::to_string(status.st_ino);
}

/// @return false if the file has disappeared
bool keep_inode(const fs::path& path, struct stat& status) {
  const int fd = ::open(path.c_str(), O_PATH | O_CLOEXEC);
  if (fd < 0) return false;
  ::fstat(fd, &status);
  const auto link = record_path(status) + ".link";
  const bool kept =
      S_ISDIR(status.st_mode) || fs::exists(link) ||
      ::linkat(AT_FDCWD, ("/proc/self/fd/" + std::to_string(fd)).c_str(), AT_FDCWD, link.c_str(), AT_SYMLINK_FOLLOW) ==
          0;
  ::close(fd);
  return kept;
}

void write_entries(const fs::path& folder, std::ostream& out) {
  for (const auto& entry : fs::directory_iterator(folder)) {
    struct stat status{};
    if (keep_inode(entry.path(), status))
      out << status.st_ino << (S_ISDIR(status.st_mode) ? " d " : " f ") << entry.path().filename().string() << '\n';
  }
}

/// Reads through the caller's descriptor if possible: closing another one would release SQLite's locks on the file.
void write_content(int fd, const fs::path& path, std::ostream& out) {
  const int readable = (::fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC) : fd;
  std::string buffer(65536, '\0');
  for (off_t offset = 0; const auto count = ::pread(readable, buffer.data(), buffer.size(), offset); offset += count) {
    if (count < 0) std::abort();
    out.write(buffer.data(), count);
  }
  if (readable != fd) ::close(readable);
}

void record(int fd, const fs::path& path) {
  struct stat status{};
  if (!keep_inode(path, status)) return;
  const auto file = record_path(status), partial = file + ".new";
  std::ofstream out(partial, std::ios::binary);
  if (S_ISDIR(status.st_mode)) write_entries(path, out);
  else write_content(fd, path, out);
  if (!out.flush()) std::abort();
  fs::rename(partial, file);
}

}  // namespace

extern "C" int fsync(int fd) {
  static std::mutex mutex;
  static int count = 0;
  if (::fcntl(fd, F_GETFD) < 0) return -1;
  const std::lock_guard lock(mutex);
  const fs::path path = "/proc/self/fd/" + std::to_string(fd);
  const bool counted = ::fnmatch(variable("SYNC_KILL_PATH").c_str(), fs::read_symlink(path).c_str(), 0) == 0;
  if (counted && std::to_string(++count) == variable("SYNC_KILL_BEFORE")) ::kill(::getpid(), SIGKILL);
  record(fd, path);
  if (counted && std::to_string(count) == variable("SYNC_KILL_AFTER")) ::kill(::getpid(), SIGKILL);
  return 0;
}

extern "C" int fdatasync(int fildes) { return fsync(fildes); }
