// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "connectors/postgres/shared_connection.hpp"
#include "connectors/postgres/write/row.hpp"
#include "connectors/postgres/write/stall_guard.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::connectors::postgres {

/// A destination's connection. Statements are queued, and sent together when an answer is needed, so any call can
/// return the error of an earlier one.
/// Lifetime/threads: one thread at a time; the address outlives it
class WriteSession {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  using OnError = std::function<core::Error(core::Error)>;
  struct Handlers {
    OnError on_error{};  ///< without one, the error concerns no row
    /// May run further statements.
    /// @param count of the rows that it has written or selected
    std::function<core::Result<void>(std::size_t count, const pg::BoundStatement&)> on_done{};
  };

  WriteSession(const TableAddress& address, std::function<bool()> interrupted);

  /// @return whether what was read from the database before still holds
  core::Result<bool> connect();
  /// Until it is released, statements have no time limit here, and a COPY has no limit on its rows.
  void begin_bulk();
  bool is_bulk() const { return is_bulk_; }
  void release();
  void disconnect();
  /// Only after send().
  pg::BlockingConnection& connection() const { return *connection_; }

  /// @param settings further expressions that the transaction begins with, each after a comma
  void begin(std::string_view settings);
  /// For a transaction that keeps others out. One that sends many rows is guarded anyway, except behind a pooler.
  core::Result<void> guard_transaction();
  /// Likewise, but also outside a transaction, and not behind a pooler, of whose few sessions it would keep one.
  core::Result<void> guard_session();
  core::Result<void> commit();
  core::Result<void> roll_back();

  void queue(pg::BoundStatement statement, Handlers handlers);
  void queue(std::string sql);
  /// Sends the queue if that takes the server long enough.
  core::Result<void> queue_rows(pg::BoundStatement statement, std::size_t rows, Handlers handlers);
  core::Result<void> send();
  core::Result<pg::Rows> ask(pg::BoundStatement statement, OnError on_error = {});
  /// As BlockingConnection::run(), in one round trip with the queued statements unless they have values or handlers.
  core::Result<pg::Rows> run(const std::string& sql, std::chrono::milliseconds timeout);
  /// For queries, which have more time the more they are.
  core::Result<std::vector<pg::Rows>> ask_all(std::vector<pg::BoundStatement> statements, const OnError& on_error = {});

  /// The COPY lasts until another statement follows, or until it has row_limit() rows.
  /// @param handlers on_done gets the number of rows that the table has dropped
  core::Result<void> begin_copy(const void* owner, const std::string& sql, Handlers handlers);
  /// Likewise.
  /// @param sql without options
  core::Result<void> begin_binary_copy(const void* owner, const std::string& sql, Handlers handlers);
  bool is_copying(const void* owner) const {
    return copy_.owner == owner && statements_.empty() && (is_bulk_ || (load_ < copy_.row_limit && !has_sent_enough()));
  }
  bool is_copying_other(const void* owner) const { return copy_.owner && copy_.owner != owner; }
  core::Result<void> copy_row(const Row& row);

  /// @param row in the format of the COPY
  core::Result<void> copy_encoded_row(std::string_view row);

  /// Begins a COPY … TO STDOUT, whose remaining rows are read before any other statement.
  /// @param on_row stays valid until then, or until the session disconnects
  core::Result<void> begin_scan(const std::string& sql, std::function<void(std::string_view)> on_row);
  core::Result<void> advance_scan(std::size_t rows);
  bool is_scanning() const { return on_scanned_ != nullptr; }

  /// How many rows the server should get at once.
  std::size_t row_limit() const { return row_limit_; }
  /// Likewise for bytes, so that a statement ends in time on a slow network.
  static constexpr std::size_t kByteLimit = 8 << 20;

  /// Of the statement that has ended the last transaction.
  struct Failure {
    std::string sqlstate{};
    pg::BlockingConnection::ErrorFields fields{};
  };
  const Failure& failure() const { return failure_; }

 private:
  using Clock = std::chrono::steady_clock;

  struct Copy {
    const void* owner = nullptr;  ///< null: none is running
    Handlers handlers{};
    Clock::time_point start{};
    std::size_t rows = 0;
    std::string_view trailer{};
    std::string sql{};
    std::size_t row_limit = 0;
  };

  core::Result<std::vector<pg::Rows>> exchange(std::chrono::milliseconds timeout);
  core::Result<void> end_row();
  core::Result<void> send_chunk();
  core::Result<void> end_copy();
  core::Error fail(core::Error error, const OnError& on_error);
  void adapt_limit(std::size_t load, Clock::duration time);
  bool has_sent_enough() const { return unanswered_bytes_ >= kByteLimit; }
  void clear();
  /// Before they are sent.
  void count_bytes(std::size_t bytes);

  const TableAddress& address_;
  const std::shared_ptr<StallGuard> guard_;  ///< of all destinations with this login
  StallGuard pooled_guard_;
  std::size_t transaction_bytes_ = 0, unanswered_bytes_ = 0;
  bool is_bulk_ = false;
  SharedConnection shared_;
  SharedConnection::Pointer connection_;
  std::vector<pg::BoundStatement> statements_;
  std::vector<Handlers> handlers_;  ///< one for each of those
  Copy copy_;
  std::function<void(std::string_view)> on_scanned_;
  std::string quick_copy_;  ///< the statement of the last long COPY, if it was quick
  runtime::ByteBuffer chunk_;
  std::size_t load_ = 0, row_limit_ = 1'024;  ///< in rows whose answer has not been read
  Failure failure_;
};

}  // namespace flexi::connectors::postgres
