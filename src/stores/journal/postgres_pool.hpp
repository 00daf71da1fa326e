// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "drivers/postgres/conninfo.hpp"
#include "stores/journal/postgres_journal.hpp"
#include "stores/journal/postgres_session.hpp"
#include "stores/journal/postgres_sql.hpp"

namespace flexi::stores::journal {

/// The connections to the journal's primary server. They rely on no session state, so they work through a transaction
/// pooler.
/// Lifetime/threads: any thread
class ConnectionPool {
 public:
  /// The heartbeat has a connection of its own. While that finds the server unreachable, all other calls fail at once.
  enum class Lane { work, heartbeat };

  ConnectionPool(pg::Conninfo info, const JournalOptions& options);

  /// One statement. On the work lane, it is part of this thread's transaction, if there is one.
  core::Result<pg::Rows> ask(const std::string& sql, const Parameters& parameters, Lane lane = Lane::work);
  /// Begins a transaction of this thread, which waits for the flows' locks.
  /// @param flows empty: all
  core::Result<void> begin(std::span<const core::RowId> flows);
  /// These do nothing if this thread has no transaction.
  core::Result<void> commit();
  void roll_back();
  /// As probe_shared().
  core::Result<std::string> probe();
  /// That of the journal when it was first connected.
  std::string epoch() const;
  /// As core::WriteHealth.
  std::string write_failure() const;
  /// Clears write_failure() once a trial write succeeds. A process that is not ready may get no messages that would
  /// show it.
  void recheck_writes();

 private:
  using Connection = std::unique_ptr<JournalSession>;
  using Clock = std::chrono::steady_clock;

  core::Result<Connection> dial(Lane lane);
  /// Also creates the tables.
  core::Result<Connection> connect(Lane lane);
  core::Result<Connection> take();
  /// @param connection null: it could not be opened
  void put_back(Connection connection);
  JournalSession* transaction_connection() const;
  Connection end_transaction();
  core::Result<pg::Rows> ask_on_heartbeat_lane(const std::string& sql, const Parameters& parameters);
  /// As explain(), and sets write_failure() if the cause will outlast this statement.
  core::Error note_failure(core::Error error, std::string_view sqlstate, std::size_t bytes);
  core::Error explain(core::Error error, std::string_view sqlstate) const;

  const pg::Conninfo info_;
  const std::size_t limit_;
  const std::chrono::milliseconds stall_time_;  ///< after which a silent server, or a lock's silent holder, is given up
  std::atomic<std::size_t> last_host_ = 0;
  std::atomic<bool> unreachable_ = false;
  AbandonedSessions abandoned_;

  std::mutex heartbeat_mutex_;
  Connection heartbeat_;

  mutable std::mutex mutex_;  ///< the remaining members
  std::condition_variable returned_;
  std::vector<std::pair<Connection, Clock::time_point>> idle_;  ///< the last is used first
  std::size_t busy_ = 0;
  std::map<std::thread::id, Connection> transactions_;
  std::string epoch_, write_failure_;
  std::size_t failed_write_bytes_ = 0;
  Clock::time_point next_write_check_;
};

/// Creates the tables if there are none, and begins a generation if one is due.
/// @return the journal's epoch
core::Result<std::string> ensure_schema(JournalSession& connection);

}  // namespace flexi::stores::journal
