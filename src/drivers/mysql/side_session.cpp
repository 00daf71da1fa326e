// SPDX-License-Identifier: Apache-2.0
#include "drivers/mysql/side_session.hpp"

#include <cctype>
#include <memory>
#include <utility>

#include "runtime/async/slow_call.hpp"

namespace flexi::drivers::mysql {

namespace {

// Each of these ends with a session's id, and selects a table and its holder's id. They need the privilege PROCESS or
// access to performance_schema, so they may well fail.
constexpr const char* kSelectMetadataLock = R"(
SELECT concat(w.object_schema, '.', w.object_name), holder.processlist_id FROM performance_schema.metadata_locks w
JOIN performance_schema.threads waiter ON waiter.thread_id = w.owner_thread_id
JOIN performance_schema.metadata_locks h ON h.object_type = w.object_type AND h.object_schema <=> w.object_schema
  AND h.object_name <=> w.object_name AND h.lock_status = 'GRANTED' AND h.owner_thread_id <> w.owner_thread_id
JOIN performance_schema.threads holder ON holder.thread_id = h.owner_thread_id
WHERE w.lock_status = 'PENDING' AND waiter.processlist_id = )";
constexpr const char* kStrongestFirst =
    " ORDER BY h.lock_type IN ('SHARED_READ', 'SHARED_WRITE', 'INTENTION_EXCLUSIVE'), "
    "h.lock_type = 'SHARED_UPGRADABLE', 2";
constexpr const char* kSelectRowLock = R"(
SELECT concat(l.object_schema, '.', l.object_name), holder.processlist_id FROM performance_schema.data_lock_waits w
JOIN performance_schema.data_locks l ON l.engine_lock_id = w.requesting_engine_lock_id
JOIN performance_schema.threads waiter ON waiter.thread_id = w.requesting_thread_id
JOIN performance_schema.threads holder ON holder.thread_id = w.blocking_thread_id
WHERE waiter.processlist_id = )";
/// In MariaDB and MySQL 5.7.
constexpr const char* kSelectRowLockOfInnodb = R"(
SELECT replace(l.lock_table, '`', ''), holder.trx_mysql_thread_id FROM information_schema.innodb_lock_waits w
JOIN information_schema.innodb_locks l ON l.lock_id = w.requested_lock_id
JOIN information_schema.innodb_trx waiter ON waiter.trx_id = w.requesting_trx_id
JOIN information_schema.innodb_trx holder ON holder.trx_id = w.blocking_trx_id
WHERE waiter.trx_mysql_thread_id = )";

/// A connection to a session's server, and that session's row of the process list.
struct FoundSession {
  std::unique_ptr<Connection> connection;
  std::string state, statement, command;

  bool waits_for_table() const {
    return state.starts_with("Waiting for ") && (state.ends_with(" lock") || state.ends_with(" flush"));
  }
};

std::optional<FoundSession> find_session(core::Result<std::unique_ptr<Connection>> opened, const SessionId& session) {
  if (!opened) return std::nullopt;
  const auto rows = opened.value()->query(
      std::string(kSelectSessionId) +
      ", state, info, command FROM information_schema.processlist WHERE id = " + session.id +
      " AND id < connection_id() AND BINARY db <=> BINARY DATABASE() AND BINARY left(user(), char_length(user) + 1) = "
      "BINARY concat(user, '@')");
  if (!rows || rows.value().empty() || rows.value()[0][1] != session.server) return std::nullopt;
  const auto& row = rows.value()[0];
  return FoundSession{.connection = std::move(opened).value(), .state = row[2], .statement = row[3], .command = row[4]};
}

Rows rows_or_none(Connection& connection, const std::string& sql) {
  auto rows = connection.query(sql);
  return rows ? std::move(rows).value() : Rows();
}

/// While a session runs a trigger or a routine, the server lists it under the definer, and hides it from its own user.
bool runs_as_definer(Connection& connection, const SessionId& session) {
  constexpr unsigned kAccessDenied = 1045, kPrivilegeNeeded = 1227;
  const auto listed = "SELECT count(*) FROM information_schema.processlist WHERE id = " + session.id +
                      " AND command <> 'Sleep' AND BINARY user <> BINARY substring_index(user(), '@', 1)";
  const auto rows = rows_or_none(connection, std::string(kSelectSessionId) + ", (" + listed + ")");
  if (rows.empty() || rows[0][1] != session.server) return false;
  if (rows[0][2] != "0") return true;
  const std::string explain = connection.is_mariadb() ? "SHOW EXPLAIN FOR " : "EXPLAIN FOR CONNECTION ";
  if (connection.query(explain + session.id)) return false;
  return connection.error_number() == kAccessDenied || connection.error_number() == kPrivilegeNeeded;
}

std::string describe_holder(Connection& connection, const std::string& id) {
  if (id.empty() || id.find_first_not_of("0123456789") != id.npos) return {};
  const auto rows = rows_or_none(connection, "SELECT user FROM information_schema.processlist WHERE id = " + id);
  return "connection " + id + (rows.empty() ? "" : " (user " + rows[0][0] + ")");
}

bool mentions_name(std::string_view sql, std::string_view name) {
  const auto is_in_name = [sql](std::size_t at) {
    return at < sql.size() && (std::isalnum(static_cast<unsigned char>(sql[at])) != 0 || sql[at] == '_');
  };
  for (auto at = sql.find(name); at != sql.npos; at = sql.find(name, at + 1))
    if (!is_in_name(at - 1) && !is_in_name(at + name.size())) return true;
  return false;
}

/// Without privileges, the table can only be inferred from the statement, and from those that are in use.
std::string infer_locked_table(Connection& connection, const std::string& statement) {
  const auto mentioned = [&](const char* sql, std::size_t column) {
    std::string names;
    for (const auto& row : rows_or_none(connection, sql))
      if (mentions_name(statement, row[column])) names += (names.empty() ? "" : " or ") + row[column];
    return names;
  };
  auto names = mentioned("SHOW OPEN TABLES WHERE `Database` = DATABASE() AND In_use > 0", 1);
  if (names.empty()) names = mentioned("SHOW TABLES", 0);
  return names.empty() ? "a table" : "the table " + names;
}

std::string find_metadata_lock(const FoundSession& found, const SessionId& session) {
  auto& connection = *found.connection;
  const auto rows = rows_or_none(connection, kSelectMetadataLock + session.id + kStrongestFirst);
  const auto holder = rows.empty() ? "" : describe_holder(connection, rows[0][1]);
  if (!found.state.starts_with("Waiting for table"))
    return runtime::lock_wait_text("the server (" + found.state + ")", holder);
  if (rows.empty()) return runtime::lock_wait_text(infer_locked_table(connection, found.statement), holder);
  return runtime::lock_wait_text("the table " + rows[0][0], holder);
}

std::string find_row_lock(Connection& connection, const SessionId& session) {
  const bool has_data_locks = !connection.is_mariadb() && connection.server_version() >= 80000;
  const auto rows = rows_or_none(connection, (has_data_locks ? kSelectRowLock : kSelectRowLockOfInnodb) + session.id);
  if (rows.empty()) return {};
  return runtime::lock_wait_text("a row of " + rows[0][0], describe_holder(connection, rows[0][1]));
}

}  // namespace

void kill_session(const Login& login, const SessionId& session) {
  if (const auto found = find_session(Connection::open_unwatched(login), session))
    (void)found->connection->execute("KILL " + session.id);
}

runtime::ServerActivity find_activity(const Login& login, const SessionId& session) {
  using runtime::ServerActivity;
  auto opened = Connection::open_unwatched(login);
  const bool is_unreachable = !opened && opened.error().kind != core::ErrorKind::overloaded;
  if (is_unreachable) return ServerActivity::absent;
  if (!opened || session.id.empty()) return ServerActivity::unknown;
  // After a restart, the id may be that of a stranger, so this is no proof of work.
  if (runs_as_definer(*opened.value(), session)) return ServerActivity::unknown;
  const auto found = find_session(std::move(opened), session);
  if (!found) return ServerActivity::absent;
  if (found->waits_for_table()) return ServerActivity::unknown;
  const bool waits_for_client = found->state.ends_with(" net") || found->state.ends_with(" client");
  return found->command == "Sleep" || waits_for_client ? ServerActivity::absent : ServerActivity::working;
}

std::optional<std::string> find_awaited_lock(const Login& login, const SessionId& session) {
  const auto found = find_session(Connection::open_unwatched(login), session);
  if (!found) return std::nullopt;
  if (found->waits_for_table()) return find_metadata_lock(*found, session);
  return find_row_lock(*found->connection, session);
}

}  // namespace flexi::drivers::mysql
