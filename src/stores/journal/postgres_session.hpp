// SPDX-License-Identifier: Apache-2.0
#pragma once

// A backend that waits for a lock or a synchronous standby does not notice that its client has left, so each time-out
// would leak a connection. Every statement therefore begins with a comment that names its session, by which another
// session finds and terminates it, also behind a pooler.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "drivers/postgres/blocking_connection.hpp"
#include "stores/journal/postgres_sql.hpp"

namespace flexi::stores::journal {

class JournalSession;

/// The sessions of one pool that broke during a statement.
/// Lifetime/threads: any thread; outlives its sessions
class AbandonedSessions {
 public:
  void add(std::string tag);
  /// Terminates the backends that still run their statements. If `session` breaks, the next call tries again.
  void terminate(JournalSession& session, std::chrono::milliseconds timeout);
  /// Whether one of them was recently found waiting for a synchronous standby.
  bool waited_for_standby() const { return std::chrono::steady_clock::now() < blames_standby_until_.load(); }

 private:
  std::mutex mutex_;
  std::deque<std::string> tags_;
  std::atomic<std::chrono::steady_clock::time_point> blames_standby_until_{};
};

/// A BlockingConnection whose statements are tagged.
/// Lifetime/threads: one thread at a time
class JournalSession {
 public:
  JournalSession(std::unique_ptr<pg::BlockingConnection> connection, AbandonedSessions& abandoned);
  ~JournalSession();

  core::Result<pg::Rows> ask(const std::string& sql, const std::vector<pg::Value>& values,
                             std::chrono::milliseconds timeout) {
    return connection_->ask(tag_ + sql, values, timeout);
  }
  core::Result<pg::Rows> run(const std::string& sql, std::chrono::milliseconds timeout) {
    return connection_->run(tag_ + sql, timeout);
  }
  const std::string& state() const { return connection_->state(); }
  bool is_broken() const { return connection_->is_broken(); }
  bool is_alive() { return connection_->is_alive(); }

 private:
  const std::unique_ptr<pg::BlockingConnection> connection_;
  AbandonedSessions& abandoned_;
  const std::string tag_;
};

}  // namespace flexi::stores::journal
