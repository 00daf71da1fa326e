// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/sqlite/sources.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::connectors::sqlite {

/// Passes over a relation twice: for its types, and for its rows. The second pass reads a temporary file, which is
/// several times quicker than SQLite. With a condition, or without ample room for that file, it repeats the query.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class SurveyedRows {
 public:
  /// @param hash row_hash()
  using Visit = std::function<core::Result<void>(std::span<const Value> row, std::uint64_t hash)>;

  /// @param condition selects the rows of the second pass
  SurveyedRows(Session& snapshot, Relation& relation, std::string condition);

  /// Before survey(): each hash is then 0.
  void omit_hashes() { has_hashes_ = false; }
  /// @return the number of all rows
  core::Result<std::uint64_t> survey();
  core::Result<void> for_each(const Visit& visit) const;

 private:
  struct Block {
    runtime::ExtentFile::Extent values, hashes;
  };

  void observe(std::string_view block);
  void keep(std::string_view values, std::string_view hashes);

  Session& snapshot_;
  Relation& relation_;
  const std::string select_, condition_;
  bool has_hashes_ = true;
  std::size_t width_ = 0;
  std::uintmax_t spare_bytes_ = 0;
  std::optional<runtime::ExtentFile> file_;  ///< none: the rows are not kept
  std::vector<Block> blocks_;
};

}  // namespace flexi::connectors::sqlite
