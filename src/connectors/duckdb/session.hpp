// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: a process has one DuckDB instance for each file, because file locks do not exclude their own process. The
// last session or hold closes it, which lets other programs in.
//
// Errors: invalid_argument if a row was refused, not_found if the SQL or the file is wrong, and otherwise unavailable.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/duckdb/memory_limit.hpp"
#include "formats/parquet/duckdb_api.hpp"
#include "runtime/async/background_job.hpp"

namespace flexi::connectors::duckdb {

namespace parquet = formats::parquet;
namespace duck = parquet::duck;

std::string quoted_name(std::string_view name);
std::string literal(std::string_view text);

/// Of the appender's last call. Its rows are discarded.
core::Error take_error(duck::Appender* appender);

/// Keeps a file open between sessions, without keeping the other sessions of this process out.
class FileHold {
 public:
  /// @param path of a file that is open
  explicit FileHold(std::string path);
  FileHold(const FileHold&) = delete;
  FileHold& operator=(const FileHold&) = delete;
  ~FileHold();

 private:
  const std::string path_;
};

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
  /// Requires finish_background().
  bool can_prepare(const std::string& sql);
  core::Result<Texts> query(const std::string& select);
  core::Result<void> stream(const std::string& select, const ChunkHandler& handle);
  /// Its result ends with the session's next statement.
  struct Stream {
    duck::Owned<duck::Statement> statement;
    duck::Owned<duck::Rows> rows;
  };
  core::Result<Stream> begin_stream(const std::string& select);
  /// @return null after the last
  core::Result<duck::Owned<duck::Chunk>> fetch(const Stream& stream);
  /// Requires finish_background().
  duck::Connection* connection() const { return connection_.get(); }

  /// Lets the caller prepare further rows meanwhile. The next statement waits for the work, and fails with its error.
  core::Result<void> run_in_background(std::function<core::Result<void>(duck::Connection*)> work);
  bool is_busy() const { return background_.is_running(); }
  /// @return that error, once
  core::Result<void> finish_background();

  std::unique_ptr<FileHold> hold() const { return std::make_unique<FileHold>(path_); }
  /// Counts the writers since the file was opened.
  std::uint64_t turn() const { return turn_; }
  /// Outside of a transaction: compresses the write-ahead log into the file, on several threads, if it is that large.
  core::Result<void> checkpoint_above(std::uintmax_t log_bytes);
  /// Applies a MemoryLimit from now on. A statement that exceeds it fails with tables::kWriteAgain, and later sessions
  /// of this file have no limit.
  core::Result<void> begin_load();
  void expect_join() { load_.expect_join(); }
  core::Result<void> count_appended(const MemoryLimit::Batch& batch);
  /// An update cannot spill, so a large one has no limit.
  core::Result<void> begin_update();
  /// Before its commit. If it is large, that compresses its rows into the file, and does not first write them to the
  /// log, which halves the memory for large values. That lasts until the file is closed.
  core::Result<void> end_load();
  /// Of a failed statement.
  core::Error explain(core::Error error) const;
  struct Memory {
    std::int64_t total_bytes = 0, cached_bytes = 0;  ///< the latter are blocks of the file
  };
  core::Result<Memory> memory();

 private:
  core::Result<void> attach(const std::string& path, Mode mode);
  core::Result<void> connect(duck::Database* database);
  core::Result<void> update_limit();
  core::Result<void> trim_cache();
  /// Requires that no other session runs a query.
  core::Result<void> halve_cache_above(std::int64_t bytes);

  std::string path_;  ///< empty: it is not attached
  Mode mode_ = Mode::read;
  std::uint64_t turn_ = 0;
  MemoryLimit load_;
  bool is_limited_ = false;
  duck::Owned<duck::Connection> connection_;
  runtime::BackgroundJob background_;
};

}  // namespace flexi::connectors::duckdb
