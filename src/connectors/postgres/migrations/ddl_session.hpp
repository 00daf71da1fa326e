// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>

#include "connectors/postgres/definition.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

/// Runs the statements of one migration, within its transaction.
class DdlSession {
 public:
  /// Building an index takes as long as it takes. A lock is awaited only briefly, so that readers do not queue behind
  /// it.
  static constexpr const char* kSettings =
      "SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = '3s'; SET LOCAL "
      "DateStyle = ISO; SET LOCAL IntervalStyle = iso_8601";

  explicit DdlSession(pg::BlockingConnection& connection) : connection_(connection) {}

  pg::BlockingConnection& connection() { return connection_; }
  /// An error names the statement.
  core::Result<pg::Rows> ask(const std::string& sql, const std::vector<pg::Value>& values = {});
  core::Result<void> run(const std::string& sql);
  core::Result<bool> is_true(const std::string& condition, const std::vector<pg::Value>& values = {});
  /// The transaction continues if the server refuses the statement.
  /// @return its reason; empty: it has run
  core::Result<std::string> attempt(const std::string& sql);
  /// As attempt() for each, and in one round trip unless one is refused.
  core::Result<std::vector<std::string>> attempt_all(const std::vector<std::string>& statements);
  /// The SQLSTATE of the last attempt() that was refused.
  const std::string& refused_state() const { return refused_state_; }
  /// None: there is no such table.
  core::Result<std::optional<rows::Schema>> describe(const std::string& table);

  std::vector<core::Diagnostic> findings;  ///< reported once the transaction has committed
  core::Diagnostics accepted;              ///< only asked which codes are silenced
  /// Keeps foreign keys and triggers from acting when a table is cleared. Null: nothing needs to.
  std::function<core::Result<void>(const std::string& table)> suspend;

 private:
  pg::BlockingConnection& connection_;
  std::string refused_state_;
};

}  // namespace flexi::connectors::postgres
