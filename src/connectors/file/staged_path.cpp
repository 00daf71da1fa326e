// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/staged_path.hpp"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <tuple>
#include <utility>

#include "connectors/file/file_names.hpp"
#include "connectors/file/journal.hpp"
#include "connectors/file/whole_file.hpp"
#include "runtime/folder_sync.hpp"
#include "runtime/output_files.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace fs = std::filesystem;

namespace {

fs::path without_last_slash(const fs::path& path) { return path.has_filename() ? path : path.parent_path(); }

/// The file that a journal belongs to, or else the path itself.
fs::path without_journal_name(const fs::path& path) {
  const auto stem = path.stem().string();
  return stem.starts_with('.') && path.extension() == ".flexiconnect" ? path.parent_path() / stem.substr(1) : path;
}

/// Whether the path matches as many of the pattern's first names as it has.
bool matches_first_names(const fs::path& pattern, const fs::path& path) {
  const auto matches = [](const fs::path& name, const fs::path& wanted) {
    return ::fnmatch(wanted.c_str(), name.c_str(), FNM_PERIOD) == 0;
  };
  return std::mismatch(path.begin(), path.end(), pattern.begin(), pattern.end(), matches).first == path.end();
}

}  // namespace

std::string without_wildcards(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '*' || c == '?' || c == '[' || c == '\\') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

void copy_permissions(const fs::path& from, const fs::path& to) {
  struct stat former{};
  if (::stat(from.c_str(), &former) != 0) return;
  if (::chown(to.c_str(), former.st_uid, former.st_gid) != 0)
    std::ignore = ::chown(to.c_str(), ::geteuid(), former.st_gid);
  ::chmod(to.c_str(), former.st_mode & (S_ISDIR(former.st_mode) ? ALLPERMS : ACCESSPERMS));
}

StagedPath::StagedPath(const std::string& path, std::string pattern, IsOwn is_own)
    : target_(without_last_slash(real_path(path))), staging_(journal_path(target_) + "-new"),
      name_(pattern.empty() ? fs::path(path).filename() : "folder"), pattern_(std::move(pattern)),
      is_own_(std::move(is_own)) {}

StagedPath::~StagedPath() {
  std::error_code ignored;
  if (lock_) fs::remove_all(staging_, ignored);
}

Result<std::unique_ptr<StagedPath>> StagedPath::open(const std::string& path, std::string pattern, IsOwn is_own) {
  std::unique_ptr<StagedPath> opened(new StagedPath(path, std::move(pattern), std::move(is_own)));
  FLEXI_TRY(opened->check_target());
  FLEXI_TRY(opened->is_folder() ? runtime::create_folders(opened->staging_, runtime::FileRole::output)
                                : runtime::prepare_output_folder(opened->staging_));
  FLEXI_TRY(opened->lock());
  if (opened->is_folder() && !runtime::make_folder(opened->staged(), runtime::FileRole::output))
    return write_failure(path);
  return opened;
}

Result<void> StagedPath::check_target() const {
  const auto name = target_.string();
  const auto status = status_of(name);
  if (!status) return core::ok();
  if (status->is_folder != is_folder())
    return core::invalid_argument(name + (is_folder() ? " is not a folder" : " is a folder: name a file in it"));
  if (::access(name.c_str(), W_OK) != 0) return write_failure(name);
  if (!is_folder()) return core::ok();
  if ((real_path(".") + "/").starts_with((target_ / "").string()))
    return core::invalid_argument(
        "--replace cannot replace the working directory: give the files a folder of their own");
  FLEXI_TRY(other_files());
  return core::ok();
}

Result<void> StagedPath::lock() {
  if (::mkdir(staging_.c_str(), 0700) != 0 && errno != EEXIST) return write_failure(target_.parent_path());
  OpenFile folder(::open(staging_.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!folder) return write_failure(staging_);
  if (::flock(folder.fd(), LOCK_EX | LOCK_NB) != 0 || identity_of(folder) != identity_of(staging_.string()))
    return core::conflict("another copy is replacing " + target_.string());
  lock_ = std::move(folder);
  std::error_code error;
  for (fs::directory_iterator entry(staging_, error), end; !error && entry != end;) {
    fs::remove_all(entry->path(), error);
    if (!error) entry.increment(error);
  }
  if (error) return core::unavailable(staging_.string() + " cannot be emptied: " + error.message());
  return core::ok();
}

bool StagedPath::matches(const fs::path& relative) const {
  return ::fnmatch(pattern_.c_str(), relative.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0;
}

Result<std::vector<fs::path>> StagedPath::other_files() const {
  std::vector<fs::path> others;
  if (!status_of(target_.string())) return others;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(target_, error), end; !error && entry != end; entry.increment(error)) {
    const auto relative = entry->path().lexically_relative(target_);
    if (fs::is_directory(entry->symlink_status(error))) {
      if (matches_first_names(fs::path(pattern_).parent_path(), relative)) continue;
      return core::invalid_argument(target_.string() + " also has the folder " + relative.string() +
                                    ", so --replace does not replace it: give the files a folder of their own");
    }
    const auto owner = without_journal_name(relative);
    if (!matches(owner) || !is_own_(target_ / owner)) others.push_back(relative);
  }
  if (error) return core::unavailable(target_.string() + " cannot be read: " + error.message());
  return others;
}

Result<std::vector<fs::path>> StagedPath::foreign_matches() const {
  FLEXI_TRY(auto others, other_files());
  std::erase_if(others,
                [this](const fs::path& file) { return !matches(file) || status_of((staged() / file).string()); });
  return others;
}

Result<std::vector<fs::path>> StagedPath::replaced_files() const {
  std::vector<fs::path> files;
  if (!status_of(target_.string())) return files;
  if (!is_folder()) return std::vector{target_};
  std::error_code error;
  for (fs::recursive_directory_iterator entry(target_, error), end; !error && entry != end; entry.increment(error)) {
    const auto relative = entry->path().lexically_relative(target_);
    if (std::error_code ignored; !matches(relative) || !entry->is_regular_file(ignored)) continue;
    if (is_own_(entry->path()) || status_of((staged() / relative).string())) files.push_back(entry->path());
  }
  if (error) return core::unavailable(target_.string() + " cannot be read: " + error.message());
  return files;
}

Result<void> StagedPath::keep_other_files() const {
  FLEXI_TRY(const auto others, other_files());
  for (const auto& relative : others) {
    const auto kept = staged() / relative;
    FLEXI_TRY(runtime::create_folders(kept, runtime::FileRole::output));
    if (::link((target_ / relative).c_str(), kept.c_str()) != 0 && errno != EEXIST)
      return write_failure(target_ / relative);
    if (!runtime::sync_folder(kept.parent_path())) return write_failure(kept);
  }
  return core::ok();
}

Result<void> StagedPath::keep_inner_permissions() const {
  std::error_code error;
  for (fs::recursive_directory_iterator entry(staged(), error), end; !error && entry != end; entry.increment(error)) {
    const auto former = target_ / entry->path().lexically_relative(staged());
    std::error_code missing;
    const bool is_kept = entry->is_symlink(missing) || fs::equivalent(former, entry->path(), missing);
    if (!is_kept) copy_permissions(former, entry->path());
  }
  if (error) return core::unavailable(staging_.string() + " cannot be read: " + error.message());
  return core::ok();
}

Result<void> StagedPath::publish_file() const {
  if (std::rename(staged().c_str(), target_.c_str()) != 0) return write_failure(target_);
  // The journal lets later copies append.
  const auto journal = journal_path(target_);
  if (std::rename(journal_path(staged()).c_str(), journal.c_str()) != 0) ::unlink(journal.c_str());
  return core::ok();
}

Result<void> StagedPath::exchange_folders() const {
  if (std::rename(staged().c_str(), target_.c_str()) == 0) return core::ok();  // it was missing or empty
  FLEXI_TRY(keep_other_files());
  FLEXI_TRY(keep_inner_permissions());
  if (::renameat2(AT_FDCWD, staged().c_str(), AT_FDCWD, target_.c_str(), RENAME_EXCHANGE) == 0) return core::ok();
  auto error = write_failure(target_);
  error.message += " (--replace needs a folder on a local file system that is not a mount point)";
  return error;
}

Result<void> StagedPath::publish() {
  copy_permissions(target_, staged());
  FLEXI_TRY(is_folder() ? exchange_folders() : publish_file());
  if (runtime::sync_folder(target_.parent_path())) return core::ok();
  auto error = write_failure(target_);
  error.sent = core::Sent::maybe;
  return error;
}

}  // namespace flexi::connectors::file
