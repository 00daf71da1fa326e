// SPDX-License-Identifier: Apache-2.0
#pragma once

// Only for the files that implement BlockingConnection, because it includes libpq.

#include <poll.h>

#include <algorithm>
#include <optional>

#include "drivers/postgres/blocking_connection.hpp"
#include "drivers/postgres/lock_check.hpp"
#include "drivers/postgres/plain_connection.hpp"
#include "drivers/postgres/running_statements.hpp"
#include "drivers/postgres/statement_cache.hpp"
#include "runtime/async/slow_call.hpp"

namespace flexi::drivers::postgres {

struct BlockingConnection::Impl {
  ConnectionPtr connection;  ///< null once it is lost; libpq's functions then fail
  std::map<std::string, std::string> keywords;
  RunningStatements running;
  bool protects_commits = false, checks_locks = true, is_bulk = false;
  bool is_synchronised = false;  ///< the last pipeline has been read to its end
  std::function<bool()> interrupted;
  std::unique_ptr<char, void (*)(void*)> message{nullptr, PQfreemem};  ///< of read_stream()
  std::optional<StatementCache> statements;
  std::map<std::string, std::string> prepared_queries;  ///< the names of ask_prepared(), by text
  std::optional<bool> is_pooled;
  std::size_t answered_statements = 0, query_names = 0;
  // Behind a pooler, what each transaction starts with, in two forms. SET LOCAL causes a warning in a pipeline, and
  // after set_config() the isolation level can no longer be chosen.
  std::string text_preamble;
  std::vector<std::string> pipeline_preamble;

  bool needs_preamble() const {
    return !text_preamble.empty() && PQtransactionStatus(connection.get()) == PQTRANS_IDLE;
  }

  /// Before a statement is sent.
  /// @param preamble precedes it in the same text
  void note_statement(const std::string& sql, std::string_view preamble = {}) {
    const auto status = PQtransactionStatus(connection.get());
    if (status != PQTRANS_ACTIVE && connection)
      running = {.is_autocommit = status == PQTRANS_IDLE && !sql.starts_with("BEGIN")};
    running.has_commit |= sql.ends_with("COMMIT");
    if (is_pooled == false) return;
    running.add_text(std::string(preamble).append(sql, 0, WaitingSession::kStatementBytes));
  }

  WaitingSession waiting_session() const {
    return {.keywords = keywords,
            .pid = is_pooled == true ? 0 : PQbackendPID(connection.get()),
            .statements = running.texts};
  }

  runtime::LockCheck lock_check() const { return std::bind_front(find_awaited_lock, waiting_session()); }

  void name_lock(core::Error& error) const {
    if (running.lock.empty()) return;
    error.message += ": " + running.lock;
    error.detail += ": " + running.lock;
  }

  void close() {
    connection.get_deleter().cancels = !protects_commits || !running.may_be_committing();
    connection.reset();
  }

  /// @param call null: no statement is awaited
  /// @return false: the time has passed
  bool wait_until(std::chrono::steady_clock::time_point until, short events, runtime::SlowCall* call = nullptr) const {
    const std::chrono::milliseconds slice{call ? 100 : 250};
    for (;;) {
      const auto left =
          std::min(std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now()), slice)
              .count();
      if (left <= 0 || (interrupted && interrupted()) || (call && !call->poll())) return false;
      pollfd ready{.fd = PQsocket(connection.get()), .events = events, .revents = 0};
      if (::poll(&ready, 1, static_cast<int>(left)) != 0) return true;
    }
  }

  /// As wait_until().
  bool wait_in_bulk(std::chrono::steady_clock::time_point until, short events, runtime::SlowCall& call) const {
    constexpr int kSliceMs = 100;
    runtime::SilenceLimit silence(until - std::chrono::steady_clock::now(), [this] {
      return find_activity(waiting_session());
    });
    while (!(interrupted && interrupted()) && call.poll() && !silence.has_expired()) {
      pollfd ready{.fd = PQsocket(connection.get()), .events = events, .revents = 0};
      if (ready.fd < 0 || ::poll(&ready, 1, kSliceMs) != 0) return true;
    }
    return false;
  }
};

}  // namespace flexi::drivers::postgres
