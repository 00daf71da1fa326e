// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "connectors/mysql/catalog.hpp"

namespace flexi::connectors::mysql {

class BulkCommand;

/// What a destination has learnt about COM_STMT_BULK_EXECUTE. A proxy may offer it without understanding it.
enum class BulkSupport { untried, works, fails };

/// A destination's connection during one delivery. Writes are sent in batches, and the server runs one while the next
/// is being prepared. So any call can return the error of an earlier write. That is invalid_argument if the server
/// refused a row, or warned that it has changed one.
class WriteSession {
 public:
  WriteSession(Connection& connection, BulkSupport& bulk_support)
      : connection_(connection), bulk_support_(bulk_support) {}

  /// Sets all that differs between the users of a pooled connection, and has the server end it if this process freezes.
  core::Result<void> configure(bool checks_foreign_keys);
  /// Frees its named locks, and lets the connection be idle again.
  core::Result<void> release();
  /// @param expected_rows if not 0, the rows that it does not affect count as skipped
  core::Result<void> write(const std::string& table, const std::string& sql, std::uint64_t expected_rows = 0);
  /// As write(), but without the strict mode, which refuses LiteralRow::invalid_enums. Each causes one warning, and any
  /// further one is a refusal.
  core::Result<void> write_invalid_enums(const std::string& table, const std::string& sql, std::uint64_t expected_rows,
                                         std::size_t invalid_enums);
  /// After the transaction has written to the table, which keeps its definition from changing.
  /// @return the statement of a BulkCommand, valid until the next call; none if rows must be sent as SQL
  core::Result<std::optional<std::uint32_t>> prepare_bulk(const std::string& table, const std::string& sql);
  /// As write().
  /// @param required_rows if it affects fewer, the transaction is repeated as SQL
  core::Result<void> write_bulk(const std::string& table, const BulkCommand& command, std::uint64_t expected_rows,
                                std::uint64_t required_rows);
  /// Sends a statement that stores no user's rows along with the writes.
  core::Result<void> defer(const std::string& sql);
  core::Result<void> finish_write();
  core::Result<std::vector<drivers::mysql::Answer>> query_all(std::span<const std::string> statements);
  core::Result<drivers::mysql::Rows> query(const std::string& sql);
  core::Result<void> execute(const std::string& sql);
  /// It may take an hour. The deferred statements are sent with it, and their errors are its own.
  core::Result<drivers::mysql::Rows> query_long(const std::string& sql);
  /// Likewise. It commits.
  core::Result<void> run_ddl(const std::string& sql);
  core::Result<void> roll_back();

  core::Result<bool> has_rows(const std::string& table, const std::string& condition = "true");

  Connection& connection() const { return connection_; }
  /// Since the last rollback.

  std::uint64_t take_skipped_rows();

 private:
  struct Statement {
    std::string table{};  ///< empty: it is no write of rows
    std::uint64_t expected_rows = 0, required_rows = 0;
    bool shows_warnings = false;  ///< SHOW WARNINGS follows it
    bool is_bulk = false;
  };

  core::Result<void> add(Statement statement, const std::string& sql);
  /// As finish_write(), but deferred statements may stay.
  core::Result<void> finish_row_writes();
  core::Result<void> send_batch();
  core::Result<drivers::mysql::Rows> query_after_deferred(const std::string& sql, std::chrono::milliseconds timeout);
  core::Result<void> receive_batch();
  core::Result<void> learn_bulk_support(const core::Result<void>& received);
  core::Error give_up_bulk(const core::Error& error);
  core::Error failure_of(const Statement& statement, core::Error error) const;
  core::Result<void> check_warnings(const std::string& table, unsigned count,
                                    const drivers::mysql::Rows& warnings) const;

  Connection& connection_;
  BulkSupport& bulk_support_;
  std::string batch_;
  std::vector<Statement> collected_, running_;
  std::size_t max_statement_bytes_ = 0, expected_truncations_ = 0;
  std::uint64_t skipped_rows_ = 0;
};

}  // namespace flexi::connectors::mysql
