// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/whole_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <utility>

#include "connectors/file/journal.hpp"
#include "runtime/folder_sync.hpp"
#include "runtime/new_file.hpp"
#include "runtime/staging_folder.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr const char* kVersionTag = "whole ";

std::string version_prefix(std::uint64_t hash) { return kVersionTag + std::to_string(hash) + " "; }

bool sync_name_of(const std::filesystem::path& file) { return runtime::sync_folder(file.parent_path()); }

std::string partial_path_of(const std::filesystem::path& path) {
  return path.parent_path() / ("." + path.filename().string() + ".partial");
}

std::optional<std::uint64_t> hash_of_file(const OpenFile& file) {
  ContentHash hash;
  for (std::int64_t offset = 0, size = size_of(file); offset < size;) {
    const auto bytes = bytes_at(file, offset, std::size_t{1} << 20);
    if (bytes.empty()) return std::nullopt;
    hash.add(bytes);
    offset += std::ssize(bytes);
  }
  return hash.digest();
}

}  // namespace

core::Error write_failure(const std::string& path) {
  const std::string reason = std::strerror(errno);
  return core::unavailable("file:" + runtime::shown_path(path) + " can't be written: " + reason);
}

std::string lasting_identity_of(const std::string& path) {
  const auto head = status_of(path) ? bytes_at(open_to_read(journal_path(path)), 0, 64) : "";
  return head.starts_with(kVersionTag) ? head.substr(0, head.find('\n')) : identity_of(path);
}

PartialFile::PartialFile(std::string path, runtime::FileRole role)
    : path_(std::move(path)), partial_path_(partial_path_of(path_)), role_(role) {}

PartialFile::~PartialFile() {
  if (file_) ::unlink(partial_path_.c_str());
}

Result<void> PartialFile::append(std::string_view bytes) {
  if (!file_) {
    ::unlink(partial_path_.c_str());
    struct stat former{};
    const bool replaces = ::stat(path_.c_str(), &former) == 0;
    const auto first_role = replaces ? runtime::FileRole::state : role_;  // the former file may be private
    file_ = OpenFile(runtime::open_or_create(partial_path_, O_WRONLY | O_EXCL | O_CLOEXEC, first_role));
    if (file_ && replaces) ::fchmod(file_.fd(), former.st_mode & ACCESSPERMS);
  }
  if (!file_ || write_all(file_, bytes) != bytes.size()) return write_failure(path_);
  constexpr std::size_t kBulkBytes = 256 << 10;
  // Leaves less for the final sync.
  if (bytes.size() >= kBulkBytes) ::sync_file_range(file_.fd(), 0, 0, SYNC_FILE_RANGE_WRITE);
  hash_.add(bytes);
  return core::ok();
}

Result<void> PartialFile::publish(Existing existing) {
  if (existing == Existing::keep) return runtime::publish_file(partial_path_, path_);
  if (::fsync(file_.fd()) != 0 || std::rename(partial_path_.c_str(), path_.c_str()) != 0 || !sync_name_of(path_))
    return write_failure(path_);
  return core::ok();
}

Result<FileVersions> FileVersions::read(const std::string& path) { return load(path, OpenFile()); }

Result<FileVersions> FileVersions::lock(const std::string& path) {
  OpenFile journal(::open(journal_path(path).c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
  if (!journal || TEMP_FAILURE_RETRY(::flock(journal.fd(), LOCK_EX)) != 0) return write_failure(journal_path(path));
  return load(path, std::move(journal));
}

Result<FileVersions> FileVersions::load(const std::string& path, OpenFile journal) {
  FileVersions versions;
  versions.path_ = path;
  versions.journal_ = std::move(journal);
  auto file = open_to_read(path);  // before the journal, which then has its line
  if (!file && errno != ENOENT) return write_failure(path);
  if (!file || size_of(file) == 0) return versions;
  versions.file_ = std::move(file);
  const auto opened = open_to_read(journal_path(path));
  if (!opened && errno != ENOENT) return write_failure(journal_path(path));
  if (!opened) return versions;
  versions.hash_ = hash_of_file(versions.file_);
  // Its writer may have been killed before this sync.
  if (!versions.hash_ || !sync_name_of(path)) return write_failure(path);
  auto lines = "\n" + bytes_at(opened, 0, static_cast<std::size_t>(size_of(opened)));
  lines.erase(lines.rfind('\n') + 1);
  if (const auto match = lines.rfind("\n" + version_prefix(*versions.hash_)); match != lines.npos)
    versions.lines_ = lines.substr(1, lines.find('\n', match + 1));
  return versions;
}

Result<void> FileVersions::publish(PartialFile& version, const std::string& token) {
  const auto status = status_of(path_);
  if (status && status->size > 0 && (!file_ || status->identity != identity_of(file_)))
    return core::conflict("another program has just written " + path_);
  const auto line = version_prefix(version.hash()) + token + "\n";
  if (::ftruncate(journal_.fd(), std::ssize(lines_)) != 0 || write_all(journal_, line) != line.size() ||
      ::fdatasync(journal_.fd()) != 0 || !sync_name_of(path_))
    return write_failure(journal_path(path_));
  return version.publish(status ? PartialFile::Existing::replace : PartialFile::Existing::keep);
}

}  // namespace flexi::connectors::file
