// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "formats/file_writer.hpp"
#include "formats/temporary_file.hpp"

namespace flexi::formats {

/// Sorts records into many numbered lists, with one temporary file and a few megabytes of memory.
/// Lifetime/threads: one thread at a time
class RecordSpool {
 public:
  using Visit = std::function<core::Result<void>(std::uint64_t offset, const FileRecord& record)>;

  core::Result<void> add(std::size_t number, std::uint64_t offset, const FileRecord& record);
  /// In the order of add().
  core::Result<void> read(std::size_t number, const Visit& visit) const;

 private:
  struct Extent {
    std::int64_t position = 0;
    std::size_t bytes = 0;
  };
  struct List {
    std::vector<Extent> extents{};
    std::string buffer{};
    std::string schema{};  ///< of its last record; only changes are stored
  };
  core::Result<void> spill();

  std::vector<List> lists_;
  std::optional<TemporaryFile> file_;
  std::int64_t file_bytes_ = 0;
  std::size_t buffered_bytes_ = 0;
};

}  // namespace flexi::formats
