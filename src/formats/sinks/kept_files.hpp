// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "formats/sinks/file_sink.hpp"
#include "formats/sinks/stored_rows.hpp"

namespace flexi::formats {

/// The files of a folder that keeps its rows, with the changes that a run has planned for them. Those wait in the
/// temporary folder. Readers need the same columns in all files, so new columns and types change the old files too.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class KeptFiles {
 public:
  struct File {
    std::string name{};
    FileRecord record{};
    bool is_described = false;  ///< its record has `rows` and `newest`
    FileColumns columns{};
    std::optional<std::vector<runtime::ExtentFile::Extent>> content{};  ///< none: it stays as it is
  };
  struct Encoded {
    StoredRows rows;
    tables::Names fields;
    std::uint64_t escaped_cells;
  };

  KeptFiles(const FileEncoding& encoding, FileSet& files, const tables::LoadContext& context)
      : encoding_(encoding), files_(files), context_(context) {}

  /// First.
  /// @param described the state, if its records suit this run's cursor; or null
  /// @param drops_empty files without rows are left out, so that they decide no column
  core::Result<void> open(const tables::Names& listed, const FileState* described, bool drops_empty);
  std::vector<File>& all() { return all_; }

  /// Encodes the rows of a run with the columns of the old files, and plans to give those any further ones.
  core::Result<Encoded> adopt(rows::RowSpool& rows, const tables::Names& former_columns);
  /// Instead of that: plans to give all files the columns that hold the rows of each.
  core::Result<void> align();
  /// After either.
  const FileColumns& columns() const { return columns_; }
  tables::Names widened_columns() const;

  /// With its planned content.
  core::Result<void> for_each_row(const File& file, const rows::VisitRow& visit);
  /// Plans a file's content.
  /// @param rows from StoredRows; it closes them
  core::Result<void> fill(File& file, rows::RowSpool& rows);
  core::Result<void> fill(File& file, const StoredRows& encoded);
  FileSet::Content content_of(const File& file) const;

 private:
  core::Result<const StoredRows*> load(const File& file);
  core::Result<Encoded> encode(rows::RowSpool& rows, const FileEncoding& encoding,
                               const tables::Names& former_columns) const;
  core::Result<void> widen_to_old_rows(const tables::Names& fields);
  core::Result<void> give_columns(File& file);

  const FileEncoding& encoding_;
  FileSet& files_;
  const tables::LoadContext& context_;
  std::vector<File> all_;
  FileEncoding shared_ = encoding_;  ///< with the columns of all files
  FileColumns columns_;
  runtime::ExtentFile planned_;
  std::optional<StoredRows> loaded_;  ///< the last one, which is often needed again at once
};

}  // namespace flexi::formats
