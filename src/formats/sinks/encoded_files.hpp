// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/batch.hpp"
#include "formats/objects/file_set.hpp"
#include "formats/sinks/file_state.hpp"
#include "formats/sinks/rows_digest.hpp"
#include "rows/seen_fields.hpp"
#include "runtime/temporary_file.hpp"
#include "tables/table_sink.hpp"

namespace flexi::formats {

struct FileEncoding {
  EncodeOptions options{};
  std::string file{};  ///< the name of the only one, or an example of their names
  /// Null: there is one file.
  std::function<core::Result<std::string>(const core::Entry&)> file_of_row{};
  bool has_uniform_rows = false;  ///< the first has all columns
  bool shares_casts = false;      ///< with other tables, so it need not use each
  RowsDigest::Order order = RowsDigest::Order::matters;
  std::shared_ptr<FileTable> types{};  ///< that the only file shares with older ones, or null
  std::string stamp_field{};           ///< as in tables::TableContent
};

/// Encodes all rows of a table in temporary files, so that a bad one is found before any file is replaced. All files
/// have the same columns and types.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class EncodedFiles {
 public:
  /// @param scratch_folder as in FileSet
  EncodedFiles(const FileEncoding& encoding, rows::RowSpool& rows, const tables::LoadContext& context,
               const std::string& scratch_folder = {});

  /// @param former_columns for a result that has neither rows nor known columns
  core::Result<void> encode(const tables::Names& former_columns);
  /// Valid while this object is. With a scratch folder, reading it frees its space.
  FileSet::Content content_of(const std::string& name);
  /// Without a version.
  FileRecord record_of(const std::string& name) const;

  std::int64_t rows() const { return row_count_; }
  const tables::Names& columns() const { return options_.known_columns; }
  tables::Names names() const;
  std::uint64_t escaped_cells() const { return escaped_cells_; }

 private:
  struct File {
    std::vector<runtime::ExtentFile::Extent> extents{};
    RowsDigest digest{};
  };
  using Fill = std::function<core::Result<void>(FileWriter&, RowsDigest&)>;

  core::Result<void> for_each_row(const rows::VisitRow& visit);
  core::Result<void> find_columns();
  core::Result<void> encode_all(const tables::Names& former_columns);
  core::Result<void> encode_with_first_columns();
  core::Result<void> encode_rows();
  core::Result<void> encode_empty();
  core::Result<void> encode_partitions();
  core::Result<void> encode_file(const std::string& name, const Fill& fill);

  const FileEncoding& encoding_;
  EncodeOptions options_;
  rows::RowSpool& rows_;
  const tables::LoadContext& context_;
  std::shared_ptr<FileTable> shared_types_;
  rows::SeenFields fields_;
  runtime::ExtentFile bytes_;
  std::map<std::string, File> files_;
  std::string digest_context_;
  std::int64_t row_count_ = 0;
  std::uint64_t escaped_cells_ = 0;
};

}  // namespace flexi::formats
