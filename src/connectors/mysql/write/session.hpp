// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "connectors/mysql/catalog.hpp"

namespace flexi::connectors::mysql {

/// A destination's connection during one delivery. The server runs each write while the next is being prepared, so any
/// call can return the error of the previous write. That is invalid_argument if the server refused a row, or warned
/// that it has changed one.
class WriteSession {
 public:
  explicit WriteSession(Connection& connection) : connection_(connection) {}

  /// Sets all that differs between the users of a pooled connection.
  core::Result<void> configure(bool checks_foreign_keys);
  /// @param expected_rows if not 0, the rows that it does not affect count as skipped
  core::Result<void> write(const std::string& table, const std::string& sql, std::uint64_t expected_rows = 0);
  /// As write(), but without the strict mode, which refuses LiteralRow::invalid_enums. Each causes one warning, and any
  /// further one is a refusal.
  core::Result<void> write_invalid_enums(const std::string& table, const std::string& sql, std::uint64_t expected_rows,
                                         std::size_t invalid_enums);
  core::Result<void> finish_write();
  core::Result<drivers::mysql::Rows> query(const std::string& sql);
  core::Result<void> execute(const std::string& sql);
  /// Commits, and may take an hour.
  core::Result<void> run_ddl(const std::string& sql);
  core::Result<void> roll_back();

  /// @return without columns if it does not exist; an error if it has no transactions
  core::Result<Table> describe(const std::string& name);
  core::Result<bool> has_rows(const std::string& table, const std::string& condition = "true");

  Connection& connection() const { return connection_; }
  /// Since the last rollback.

  std::uint64_t take_skipped_rows();

 private:
  core::Error refusal(const std::string& reason);

  Connection& connection_;
  std::string table_;
  std::size_t max_statement_bytes_ = 0, expected_truncations_ = 0;
  std::uint64_t expected_rows_ = 0, skipped_rows_ = 0;
  bool is_writing_ = false;
};

}  // namespace flexi::connectors::mysql
