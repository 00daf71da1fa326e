// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: whatever the server's defaults, a session has utf8mb4, UTC, autocommit and a strict sql_mode that accepts
// zero dates.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::drivers::mysql {

struct Login {
  std::string host{};
  std::uint16_t port = 3306;
  std::string user{}, password{}, database{};
  std::string sslmode = "prefer";  ///< disable, prefer, require, verify-ca or verify-full
  std::string sslrootcert{}, sslcert{}, sslkey{};
};

/// The server's text of a value. None: NULL.
using Cell = std::optional<std::string_view>;
/// A small result, in which NULL is empty.
using Rows = std::vector<std::vector<std::string>>;

struct ResultColumn {
  std::string name;
  std::string type;           ///< one that holds its values, written as in information_schema: "decimal(10,2)"
  unsigned collation_id = 0;  ///< the column's own only if character_set_results is NULL
};

/// The outcome of one of several statements.
struct Answer {
  Rows rows{};
  std::vector<ResultColumn> columns{};
  std::uint64_t affected_rows = 0;
  unsigned warning_count = 0;
};

/// By which another connection finds a session.
struct SessionId {
  std::string id{};      ///< a number; empty: it is unknown, as behind a proxy that shares sessions
  std::string server{};  ///< tells it from others at the same address
};

bool is_installed();

/// Calls block. After a lost connection, a time-out or an interruption, the Error has Sent::maybe and the connection is
/// broken. A statement that is abandoned like that, or by the destructor, is killed. If it was waiting for a lock, the
/// Error names that lock, as does the thread's runtime::WaitObserver meanwhile.
/// Lifetime/threads: one thread at a time
class Connection {
 public:
  /// The cells are valid during the call.
  /// @return whether to continue; stopping breaks the connection
  using RowHandler = std::function<bool(std::span<const Cell> row)>;
  static constexpr std::chrono::milliseconds kTimeout{4'000};
  static constexpr std::chrono::seconds kNoStallTimeout{2'147'483};  ///< that of a new session

  /// @param interrupted polled ten times a second during every wait of this connection; true ends the wait
  static core::Result<std::unique_ptr<Connection>> open(const Login& login, std::function<bool()> interrupted = {});
  /// For killing or inspecting another session. It has the server's defaults, and nothing is done about its own waits.
  /// @return overloaded if the server allows no further connection
  static core::Result<std::unique_ptr<Connection>> open_unwatched(const Login& login);
  ~Connection();

  /// Each call takes one statement.
  core::Result<Rows> query(std::string_view sql, std::chrono::milliseconds timeout = kTimeout);
  core::Result<void> execute(std::string_view sql, std::chrono::milliseconds timeout = kTimeout);
  /// Holds one row in memory at a time.
  /// @param idle_timeout applies to each row
  core::Result<void> stream(std::string_view sql, const RowHandler& handle, std::chrono::milliseconds idle_timeout);
  /// The halves of execute(), between which the caller can prepare the next statement.
  core::Result<void> send(std::string_view sql, std::chrono::milliseconds timeout = kTimeout);
  core::Result<void> receive(std::chrono::milliseconds timeout = kTimeout, const RowHandler& handle = {});
  /// From now on, send() takes several statements with semicolons between them, unless the server refuses that.
  core::Result<void> allow_batches();
  bool takes_batches() const;
  /// As receive(), and appends an answer for each statement. The first error ends the batch.
  core::Result<void> receive_all(std::vector<Answer>& answers, std::chrono::milliseconds timeout = kTimeout);
  /// Likewise, in as few round trips as the connection allows.
  core::Result<void> query_all(std::span<const std::string> statements, std::vector<Answer>& answers);
  /// Makes the server close the session, and so end its transaction, once the client has for this long neither read a
  /// result nor sent a statement.
  core::Result<void> set_stall_timeout(std::chrono::milliseconds timeout);
  /// Whether a runtime::SilenceLimit takes the place of the time-outs of statements.
  void set_bulk(bool is_bulk);
  bool is_bulk() const;
  /// For statements whose waits concern nobody.
  void disable_lock_checks();
  /// Does not run the query.
  core::Result<std::vector<ResultColumn>> columns_of(std::string_view sql);

  /// Whether the server, or the proxy before it, offers MariaDB's COM_STMT_BULK_EXECUTE.
  bool offers_bulk_execution() const;
  /// @return the statement's id, which is valid until the next call
  core::Result<std::uint32_t> prepare(std::string_view sql);

  /// Sends a command of the client/server protocol, and reads no answer.
  core::Result<void> send_command(std::uint8_t command, std::string_view payload);
  /// @return a whole packet with its status byte, valid until the next call; an error packet is an Error
  core::Result<std::string_view> read_packet(std::chrono::milliseconds timeout);
  /// Whether the socket is readable. The library may have buffered input besides.
  bool has_input() const;

  /// Of the last statement.
  std::uint64_t affected_rows() const;
  unsigned warning_count() const;
  /// Of the last call that failed.
  unsigned error_number() const;
  const std::string& sql_state() const;
  const std::string& server_message() const;

  bool is_broken() const;
  /// Also notices that the server has closed an idle connection.
  bool is_alive() const;
  bool is_mariadb() const;
  /// 8.4.2 is 80402.
  unsigned long server_version() const;

 private:
  struct Impl;
  explicit Connection(std::unique_ptr<Impl> impl);
  core::Result<void> identify_session();

  std::unique_ptr<Impl> impl_;
};

}  // namespace flexi::drivers::mysql
