// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnostics.hpp"
#include "core/result.hpp"
#include "formats/file_writer.hpp"

namespace flexi::formats {

/// A file on disk or in a bucket.
struct StoredFile {
  std::uint64_t bytes = 0;
  /// The range is within the file, and not empty.
  std::function<core::Result<std::string>(std::uint64_t offset, std::size_t size)> read{};
};

struct TypeChange {
  std::string column, from, to;
  bool is_cast = false;  ///< the user has chosen the new type
};

/// The columns that several files of a binary format share. Each file gets the schema that holds all records which the
/// table has seen when that file is finished. A record that it has accepted once is accepted again.
/// Lifetime/threads: one thread at a time, together with its writers, which keep it alive
class FileTable {
 public:
  virtual ~FileTable() = default;

  /// Before the first record. These columns come first, and each keeps its type while its values fit.
  /// @param schema from schema() or ContainerFormat::read_schema(); one that cannot be written is ignored
  virtual void inherit(std::string_view schema) = 0;
  /// Makes room for a record without writing it.
  /// @return as FileWriter::add()
  virtual core::Result<void> observe(const rows::Row& record) = 0;
  /// @param codec one of ContainerFormat::codecs, valid during the call
  virtual std::unique_ptr<FileWriter> make_writer(std::string_view codec, ByteSink sink) = 0;

  /// Empty: it has no columns.
  virtual std::string schema() const = 0;
  /// Whether further records from the same source may well change it.
  virtual bool depends_on_values() const = 0;
  /// The inherited columns that could not keep their types.
  virtual std::vector<TypeChange> changes() const = 0;
  /// As FileWriter::loss().
  virtual std::optional<core::Diagnostic> loss() const = 0;
};

}  // namespace flexi::formats
