// SPDX-License-Identifier: Apache-2.0
#pragma once

// Files that are written whole, and take their name when they are complete.
//
// If a name is not unique, its journal (".out.parquet.flexiconnect") tells whose records the file holds. It has a line
// "whole HASH TOKEN" for each version, which includes the records of the earlier ones. HASH is the fingerprint of the
// content, in decimal.
// Invariant: a version's line is synced before the rename, and both happen under flock() of the journal.
// Recovery: the lines after the last one that matches the file are void. A file that matches none is someone else's.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/file/content_hash.hpp"
#include "connectors/file/open_file.hpp"
#include "core/result.hpp"
#include "runtime/output_files.hpp"

namespace flexi::connectors::file {

/// unavailable, with errno's text.
core::Error write_failure(const std::string& path);

/// identity_of(), except that all versions of a file have the same.
std::string lasting_identity_of(const std::string& path);

/// A hidden file beside its final name. The next attempt overwrites what a crash has left.
class PartialFile {
 public:
  /// If it replaces a file, it gets that one's permissions.
  PartialFile(std::string path, runtime::FileRole role);
  ~PartialFile();

  core::Result<void> append(std::string_view bytes);
  std::uint64_t hash() const { return hash_.digest(); }
  enum class Existing { replace, keep };
  /// Durable.
  /// @return conflict if another file is kept
  core::Result<void> publish(Existing existing);

 private:
  const std::string path_, partial_path_;
  const runtime::FileRole role_;
  OpenFile file_;
  ContentHash hash_;
};

class FileVersions {
 public:
  /// A file without a journal gets none.
  static core::Result<FileVersions> read(const std::string& path);
  /// Waits for other writers, and keeps them out while it exists.
  static core::Result<FileVersions> lock(const std::string& path);

  /// Not open: there is no file, or it is empty.
  const OpenFile& file() const { return file_; }
  std::optional<std::uint64_t> hash() const { return hash_; }
  bool is_foreign() const { return file_ && lines_.empty(); }
  bool includes(const std::string& token) const { return lines_.find(" " + token + "\n") != std::string::npos; }
  /// After lock(). Replaces file().
  /// @return conflict if another program has taken the name
  core::Result<void> publish(PartialFile& version, const std::string& token);

 private:
  static core::Result<FileVersions> load(const std::string& path, OpenFile journal);

  std::string path_, lines_;
  OpenFile journal_, file_;
  std::optional<std::uint64_t> hash_;
};

}  // namespace flexi::connectors::file
