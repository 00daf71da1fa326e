// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a destination of files remembers.
//
// Format (file state 1): a tables::SyncState with the further member "stored". That is an object
//   with "files", which has a FileRecord for each name, and after `--keep` with the members of KeptVersions.
// Invariant: a record describes its file only while the file has the record's version. So a stale one does no harm.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "formats/objects/file_set.hpp"
#include "tables/sync_state.hpp"

namespace flexi::formats {

struct FileRecord {
  std::string version{};  ///< FileSet::version_of()
  std::int64_t rows = 0;
  std::string digest{};  ///< RowsDigest; empty: `--keep` has written it
  std::string newest{};  ///< at least the highest RowVersion::order of its rows
};

/// What all files of a table share.
struct FileColumns {
  std::string types{};     ///< ContainerFormat::read_schema()
  tables::Names header{};  ///< of CSV
  friend bool operator==(const FileColumns&, const FileColumns&) = default;
};

/// Saves a run with `--keep` from reading the recorded files.
struct KeptVersions {
  std::string cursor{};  ///< the column that tells the versions of a row apart
  FileColumns columns{};
  std::vector<std::uint64_t> recent{};  ///< RowVersion::content of stored rows that the next run may read again, sorted
};

struct FileState {
  tables::SyncState sync{};
  std::map<std::string, FileRecord> records{};
  std::optional<KeptVersions> kept{};

  static core::Result<FileState> parse(std::string_view text);
  /// An empty one if there is none.
  static core::Result<FileState> read(FileSet& files);
  /// One line.
  std::string str() const;

  /// @param files have been listed
  /// @return null if the file is unknown, or has changed
  const FileRecord* find_intact(const FileSet& files, const std::string& name) const;
};

}  // namespace flexi::formats
