// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "connectors/sqlite/sources.hpp"
#include "rows/row_spool.hpp"
#include "rows/row_writer.hpp"

namespace flexi::connectors::sqlite {

/// Passes over a relation twice: for its types, and for its rows. The second pass reads a spool, which is several
/// times quicker than SQLite. With a condition, or without ample room for that spool, it repeats the query.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class SurveyedRows {
 public:
  /// @param hash row_hash()
  using Visit = std::function<core::Result<void>(std::span<const Value> row, std::uint64_t hash)>;

  struct Options {
    std::string condition;  ///< selects the rows of the second pass
    bool has_hashes;        ///< otherwise each hash is 0
    bool compresses;        ///< the spool; that costs a tenth of the time
  };

  SurveyedRows(Session& snapshot, Relation& relation, Options options);

  /// @return the number of all rows
  core::Result<std::uint64_t> survey();
  /// Once.
  core::Result<void> for_each(const Visit& visit);

 private:
  /// A row of this spool has a whole block, and the hashes of its rows if those are needed.
  struct Kept {
    rows::SpoolFile file{};
    rows::RowSpool blocks{file};
    rows::RowWriter writer{std::array<std::string, 2>{"hashes", "block"}, rows::RowEncoding::packed};
  };

  void observe(std::string_view block);

  Session& snapshot_;
  Relation& relation_;
  const std::string select_;
  const Options options_;
  std::size_t width_ = 0;
  std::uintmax_t spare_bytes_ = 0;
  std::unique_ptr<Kept> kept_;  ///< null: the rows are not kept
};

}  // namespace flexi::connectors::sqlite
