// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

#include "core/result.hpp"
#include "formats/parquet/row_spool.hpp"
#include "formats/parquet/session.hpp"
#include "formats/parquet/vector_writer.hpp"

namespace flexi::formats::parquet {

/// Serves spooled rows to DuckDB, as the table function `spooled_rows()`. Its thread converts the next row group while
/// DuckDB encodes one. Lifetime/threads: the library is loaded; the spool outlives it, and it outlives the session
class ChunkFeed {
 public:
  static constexpr std::size_t kRowGroupBytes = std::size_t{24} << 20;

  ChunkFeed(RowSpool& spool, std::vector<ColumnType> types);
  core::Result<void> register_with(const Session& session);

 private:
  struct Filled {
    duck::Owned<duck::Chunk> chunk{};
    duck::Index rows = 0;
    std::size_t bytes = 0;
  };

  static void on_bind(duck::CallInfo* call);
  static void on_scan(duck::CallInfo* call, duck::Chunk* output);
  core::Result<void> convert_all(const std::stop_token& stop);
  core::Result<void> fill(Filled& filled);

  RowSpool& spool_;
  const std::vector<ColumnType> types_;
  std::vector<VectorWriter> vectors_;
  std::vector<Field> row_;
  JsonTokens tokens_;

  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<Filled> ready_;
  duck::Owned<duck::Chunk> served_;  ///< DuckDB's current chunk refers to it
  std::size_t ready_bytes_ = 0;
  std::optional<core::Result<void>> outcome_;
  std::jthread thread_;
};

}  // namespace flexi::formats::parquet
