// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "connectors/mysql/changes/capture.hpp"
#include "runtime/async/wait_observer.hpp"

namespace flexi::connectors::mysql::changes {

inline constexpr const char* kBeginSnapshot = "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";

/// @param stall_timeout Intake::stall_timeout()
core::Result<void> configure_for_snapshots(Connection& connection, std::chrono::milliseconds stall_timeout);

/// A transaction that sees exactly a known set of transactions, among them all that the source has read.
///
/// MariaDB reports that set. MySQL does not, so its view must begin while nothing commits; failing that, it holds for
/// one table, which is locked for that instant. A table without transactions stays locked until release().
class ReadView {
 public:
  struct Context {
    const Server& server;  ///< its connection is not used, so views can be on other threads
    std::function<bool()> interrupted;
    std::chrono::milliseconds stall_timeout;
    binlog::GtidSet required;                                            ///< the server has executed them
    runtime::WaitObserver* observer = runtime::WaitObserver::current();  ///< the source's
  };
  /// @param context outlives it
  explicit ReadView(const Context& context) : context_(context) {}

  runtime::WaitObserver* observer() const { return context_.observer; }
  /// Connects before the first table, so that a refusal is known early.
  core::Result<void> prepare();
  /// Keeps the current view if it holds for this table too. Call release() between tables.
  core::Result<void> open(const Table& table);
  /// For a further range of an InnoDB table. The view may see more than `earlier`, and included() may not tell.
  core::Result<void> open_after(const binlog::GtidSet& earlier);
  /// Releases the table's locks.
  core::Result<void> release();
  void close();
  /// Only its holder can read a locked table, because others queue behind the waiting writers.
  Connection& connection() { return lock_holder_ ? *lock_holder_ : *connection_; }
  const binlog::GtidSet& included() const { return included_; }

 private:
  core::Result<std::unique_ptr<Connection>> connect() const;
  core::Result<void> begin_for(const Table& table);
  /// @return whether the view holds for all InnoDB tables
  core::Result<bool> begin() { return connection_->is_mariadb() ? begin_on_mariadb() : begin_on_mysql(); }
  core::Result<bool> begin_on_mariadb();
  core::Result<bool> begin_on_mysql();
  core::Result<void> lock(const std::string& table);

  const Context& context_;
  std::unique_ptr<Connection> connection_, lock_holder_;
  binlog::GtidSet included_;
  bool is_shared_ = false, is_open_ = false;
};

}  // namespace flexi::connectors::mysql::changes
