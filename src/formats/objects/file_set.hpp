// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "formats/file_writer.hpp"

namespace flexi::formats {

/// Error::code of FileSet::begin() while another run has the files.
inline constexpr std::string_view kFilesLocked = "files-locked";

/// Which files hold one table.
struct FileSetLayout {
  std::string folder{};            ///< empty, or with its last slash
  std::string pattern{};           ///< below it, as for fnmatch()
  std::string file{};              ///< the only one that is written; empty: they are many
  bool is_partition = false;       ///< the folder is one of several in that of its table
  bool has_other_writers = false;  ///< with states of their own, so a file is replaced only as it was listed

  /// Where the state is stored if it cannot be outside the folder, and where 0.5.0 has always stored it. A state in
  /// this place is the valid one, because it is removed before any file changes.
  std::string inner_state_path() const { return folder + state_name(); }
  /// Beside a folder that is the table, because Polars reads every file in that.
  /// @param resolved `folder` without links, with or without its last slash
  /// @return empty if there is no such place
  std::string outer_state_path(std::string resolved) const {
    constexpr std::size_t kMaxFolderBytes = 160;  // a file's name has at most 255
    if (resolved.ends_with('/')) resolved.pop_back();
    if (const auto slash = resolved.rfind('/'); is_partition && slash != resolved.npos) resolved[slash] = '.';
    const auto name_at = resolved.rfind('/') + 1;
    const bool is_table = file.empty() || pattern.starts_with('*');
    if (!is_table || name_at == resolved.size() || resolved.size() - name_at > kMaxFolderBytes) return {};
    return resolved.insert(name_at, ".") + state_name();
  }
  std::string state_name() const { return "." + (file.empty() ? "folder" : file) + ".flexiconnect-sync"; }
};

/// The files of one table, on disk or in a bucket, which are replaced together. Names are relative to their folder.
/// Lifetime/threads: one attempt of one thread. What is not published is discarded, as far as that is possible
class FileSet {
 public:
  using Names = std::vector<std::string>;
  using Content = std::function<core::Result<void>(const ByteSink&)>;

  virtual ~FileSet() = default;
  /// Those that match the pattern, and are not empty.
  virtual core::Result<Names> list() = 0;
  /// A text that changes with the file, as of the last list() or write(), or later. Empty: there is no such file.
  virtual std::string version_of(const std::string& name) const = 0;
  virtual core::Result<void> read(const std::string& name, const ByteSink& sink) = 0;
  virtual core::Result<std::optional<std::string>> read_state() = 0;
  /// On whose disk new content should wait. Then write() reads its Content only once. Empty: the files are remote.
  virtual std::string scratch_folder() const { return {}; }

  /// Keeps other runs out, if the store has locks.
  virtual core::Result<void> begin() { return core::ok(); }
  /// Takes effect at once.
  virtual core::Result<void> write_state(const std::string& state) = 0;
  /// A reader sees the old file or the new one, the latter at the latest after publish().
  virtual core::Result<void> write(const std::string& name, const Content& content) = 0;
  /// An old file stays as it is.
  virtual void keep(const std::string& /*name*/) {}
  /// @param removed the old files that are neither written nor kept
  virtual core::Result<void> publish(const Names& removed) = 0;
};

}  // namespace flexi::formats
