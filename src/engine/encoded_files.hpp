// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "connectors/file/collected_records.hpp"
#include "core/batch.hpp"
#include "formats/objects/file_set.hpp"
#include "tables/sync/merge.hpp"

namespace flexi::engine {

struct FileEncoding {
  formats::EncodeOptions options{};
  std::string file{};  ///< the name of the only one, or an example of their names
  /// Null: there is one file.
  std::function<core::Result<std::string>(const core::Entry&)> file_of_row{};
};

/// Encodes all rows of a table in the temporary folder, so that a bad one is found before any file is replaced. All
/// files have the same columns and types.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class EncodedFiles {
 public:
  EncodedFiles(const FileEncoding& encoding, tables::SyncRows& rows, const tables::SyncContext& context)
      : encoding_(encoding), options_(encoding.options), rows_(rows), context_(context) {}

  /// @param former_columns for a result that has neither rows nor known columns
  core::Result<void> encode(const tables::Names& former_columns);
  core::Result<void> write_to(formats::FileSet& files) const;

  std::int64_t rows() const { return row_count_; }
  const tables::Names& columns() const { return options_.known_columns; }
  tables::Names names() const;
  std::uint64_t escaped_cells() const { return escaped_cells_; }

 private:
  using VisitRow = std::function<core::Result<void>(const core::Outgoing&)>;
  using Fill = std::function<core::Result<void>(formats::FileWriter&)>;

  core::Result<void> for_each_row(const VisitRow& visit);
  core::Result<void> find_columns();
  core::Result<void> encode_rows();
  core::Result<void> encode_empty();
  core::Result<void> encode_partitions();
  core::Result<void> encode_file(const std::string& name, const Fill& fill);

  const FileEncoding& encoding_;
  formats::EncodeOptions options_;
  tables::SyncRows& rows_;
  const tables::SyncContext& context_;
  std::shared_ptr<formats::FileTable> shared_types_;
  formats::ExtentFile bytes_;
  std::map<std::string, std::vector<formats::ExtentFile::Extent>> files_;
  std::int64_t row_count_ = 0;
  std::uint64_t escaped_cells_ = 0;
};

}  // namespace flexi::engine
