// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources: it includes libpq's header.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/handler.hpp"
#include "drivers/postgres/cancel.hpp"
#include "drivers/postgres/conninfo.hpp"
#include "drivers/postgres/libpq.hpp"
#include "drivers/postgres/options.hpp"
#include "drivers/postgres/rows.hpp"

namespace flexi::drivers::postgres {

using ConnectionPtr = std::unique_ptr<PGconn, Finish>;

/// In SQL: whether the server can notice during a statement that its client has gone. Others refuse the setting.
inline const std::string kCanCheckClient =
    "(version() LIKE '%linux%' AND current_setting('client_connection_check_interval', true) IS NOT NULL)";

/// Begins a connection with what each of ours has; PQconnectPoll() goes on. Its errors are verbose, for their SQLSTATE. @return null: out of memory
ConnectionPtr start(Conninfo::Values values);

/// Why a connection could not be made.
struct ConnectFailure {
  core::Error error;
  bool refused_login = false;  ///< nothing is to be gained from trying soon
  bool no_primary = false;     ///< a server is there, but none that takes writes
};

/// Of several hosts a connection goes to one that takes writes. Where there is none:
enum class Without { fail, any_server };

/// One connection, one statement at a time. It is made over libpq's non-blocking interface; names are resolved first, and each address has
/// its own time-out, which libpq leaves to its caller. Source: PostgreSQL manual, 34.1 (PQconnectPoll)
/// Lifetime/threads: one executor's thread
class PlainConnection {
 public:
  using Opened = std::variant<std::unique_ptr<PlainConnection>, ConnectFailure>;
  /// What the DSN says about the server (target_session_attrs) wins: then the first that fits it will do.
  static core::awaitable<Opened> open(boost::asio::any_io_executor executor, PostgresOptions options, Without primary);

  PlainConnection(boost::asio::any_io_executor executor, ConnectionPtr connection)
      : executor_(std::move(executor)), connection_(std::move(connection)) {}

  static constexpr std::chrono::milliseconds kForever{-1};
  /// Several statements with ';' between, as one transaction unless they say otherwise; text results.
  /// @return the last one's rows; the connection is of no use after a time-out
  core::awaitable<core::Result<Rows>> run(std::string sql, std::chrono::milliseconds timeout);
  /// One statement with parameters; binary results.
  core::awaitable<core::Result<Rows>> ask(std::string sql, std::vector<Value> values, std::chrono::milliseconds timeout);
  ConnectionPtr release() { return std::move(connection_); }

  /// A pooler stands between (PgBouncer), which may lend another of the server's processes for each transaction: nothing lasts beyond one.
  bool is_pooled() const { return pooled_; }
  /// The server takes no writes, and one that does was looked for.
  bool is_stopgap() const { return stopgap_; }

 private:
  core::awaitable<core::Result<void>> set_up(PostgresOptions options);
  static core::awaitable<Opened> connect(boost::asio::any_io_executor executor, PostgresOptions options, ConnectionPtr connection, std::string where,
                                         std::string unshown);
  core::awaitable<core::Result<Rows>> answer(std::chrono::milliseconds timeout);
  boost::asio::any_io_executor executor_;
  ConnectionPtr connection_;
  bool pooled_ = false, read_only_ = false, stopgap_ = false;
};

/// The Error of a failed PGresult. Neither detail nor hint: they may hold personal data.
core::Error error_of(const PGresult* result);
std::string sqlstate_of(const PGresult* result);
/// libpq's last words of a connection, on one line.
std::string words_of(const PGconn* connection);

}  // namespace flexi::drivers::postgres
