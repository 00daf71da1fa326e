// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <future>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "formats/file_writer.hpp"
#include "formats/parquet/group_encoder.hpp"
#include "formats/parquet/metadata.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::formats::parquet {

/// Compresses the row groups of one file on other threads, and keeps them in a temporary file.
/// Lifetime/threads: one thread at a time; the destructor waits for the others
class EncodedGroups {
 public:
  /// @param scratch_folder as in EncodeOptions
  EncodedGroups(Codec codec, const std::string& scratch_folder) : codec_(codec), file_(scratch_folder) {}

  /// Adds or replaces a group. It waits for a free thread.
  /// @return the failure of an earlier group, after which the file must be discarded
  core::Result<void> compress(std::size_t number, std::unique_ptr<GroupEncoder> group);
  /// Once.
  /// @param types those of every group
  core::Result<void> write_file(const GroupTypes& types, std::span<const KeyValue> key_values, const ByteSink& sink);

 private:
  struct Encoded {
    std::size_t number;
    GroupMetadata metadata;
    runtime::ExtentFile::Extent extent;
  };

  core::Result<Encoded> store(std::size_t number, std::unique_ptr<GroupEncoder> group);
  core::Result<void> collect(std::size_t max_pending);

  const Codec codec_;
  runtime::ExtentFile file_;
  std::vector<GroupMetadata> metadata_;
  std::vector<runtime::ExtentFile::Extent> extents_;  ///< empty while a group is pending
  std::deque<std::future<core::Result<Encoded>>> pending_;
};

}  // namespace flexi::formats::parquet
