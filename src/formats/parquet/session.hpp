// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/result.hpp"
#include "formats/parquet/duckdb_api.hpp"

namespace flexi::formats::parquet {

/// A DuckDB instance for one file, so that a damaged file affects no other. It starts no threads, loads no extensions
/// and spills nothing.
/// Lifetime/threads: one thread at a time
class Session {
 public:
  /// @param memory_limit "1GiB"
  static core::Result<Session> open(int fd, const char* memory_limit);

  /// The file, as an SQL string. Its own name would be taken for a pattern, and could be replaced meanwhile.
  std::string file() const { return "'" + path_ + "'"; }
  duck::Connection* connection() const { return connection_.get(); }
  /// These end the previous statement.
  /// @return invalid_argument with DuckDB's message
  core::Result<void> execute(const std::string& sql);
  core::Result<duck::Rows*> stream(const std::string& sql);
  /// @return valid until the next call; null at the end
  core::Result<duck::Chunk*> fetch();

 private:
  core::Error failure(const char* message) const;
  void reset_statement();

  std::string path_;
  duck::Owned<duck::Database> database_;
  duck::Owned<duck::Connection> connection_;
  duck::Owned<duck::Statement> statement_;
  duck::Owned<duck::Rows> rows_;
  duck::Owned<duck::Chunk> chunk_;
};

}  // namespace flexi::formats::parquet
