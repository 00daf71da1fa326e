// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: a process has one DuckDB instance for each file, because file locks do not exclude their own process. The
// last session closes it, which lets other programs in.
//
// Errors: invalid_argument if a row was refused, not_found if the SQL or the file is wrong, and otherwise unavailable.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "formats/parquet/duckdb_api.hpp"

namespace flexi::connectors::duckdb {

namespace parquet = formats::parquet;
namespace duck = parquet::duck;

std::string quoted_name(std::string_view name);
std::string literal(std::string_view text);

/// The texts that `item` gives for a range, with a separator between them.
std::string joined(const auto& range, const auto& item, std::string_view separator = ", ") {
  std::string list;
  for (const auto& each : range) list.append(list.empty() ? "" : separator).append(item(each));
  return list;
}

/// Lifetime/threads: one thread at a time
class Session {
 public:
  /// One session of a file writes at a time.
  enum class Mode { read, write };
  /// NULL is empty.
  using Texts = std::vector<std::vector<std::string>>;
  /// @return whether to continue
  using ChunkHandler = std::function<bool(duck::Chunk*)>;

  /// Waits about two seconds for a lock. A writer creates a missing file.
  static core::Result<std::unique_ptr<Session>> open(const std::string& path, Mode mode);
  ~Session();

  core::Result<duck::Owned<duck::Rows>> run(const std::string& sql);
  core::Result<void> execute(const std::string& sql);
  /// @return how many rows the statement has changed
  core::Result<std::uint64_t> change(const std::string& sql);
  bool can_prepare(const std::string& sql);
  core::Result<Texts> query(const std::string& select);
  core::Result<void> stream(const std::string& select, const ChunkHandler& handle);
  duck::Connection* connection() const { return connection_.get(); }

 private:
  core::Result<void> attach(const std::string& path, Mode mode);

  std::string path_;  ///< empty: it is not attached
  Mode mode_ = Mode::read;
  duck::Owned<duck::Connection> connection_;
};

}  // namespace flexi::connectors::duckdb
