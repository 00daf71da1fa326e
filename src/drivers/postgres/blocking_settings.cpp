// SPDX-License-Identifier: Apache-2.0
// The settings of a BlockingConnection, which behind a pooler last only for a transaction.
#include "drivers/postgres/blocking_state.hpp"

namespace flexi::drivers::postgres {

using core::Result;
using std::chrono::milliseconds;

Result<bool> BlockingConnection::is_pooled(milliseconds timeout) {
  if (impl_->is_pooled) return *impl_->is_pooled;
  // A pooler reports a process id of its own.
  const auto sql = R"(
SELECT is_direct, can_check, (SELECT count(set_config(name, value, false)) FROM (VALUES
  ('client_connection_check_interval', '1000'), ('tcp_keepalives_idle', '20'), ('tcp_keepalives_interval', '10'),
  ('tcp_keepalives_count', '4')) AS wanted(name, value)
  WHERE is_direct AND version() LIKE '%linux%' AND current_setting(name, true) IS NOT NULL)
FROM (SELECT pg_backend_pid() = $1::bigint, )" +
                   kCanCheckClient + ") AS session(is_direct, can_check)";
  FLEXI_TRY(const auto session, ask(sql, {number(backend_pid())}, timeout));
  impl_->is_pooled = session.integer(0, 0) == 0;
  if (*impl_->is_pooled && session.integer(0, 1) != 0) {
    // A pooler closes the server's connection when its client leaves during a statement.
    impl_->text_preamble = "SET LOCAL client_connection_check_interval = 1000; ";
    impl_->pipeline_preamble = {"SELECT set_config('client_connection_check_interval', '1000', true)"};
  }
  return *impl_->is_pooled;
}

Result<void> BlockingConnection::configure(const Settings& settings, milliseconds timeout) {
  return configure_if("true", settings, timeout);
}

Result<void> BlockingConnection::configure_if(const std::string& condition, const Settings& settings,
                                              milliseconds timeout) {
  if (settings.empty()) return core::ok();
  FLEXI_TRY(const bool pooled, is_pooled(timeout));
  std::string rows;
  for (const auto& [name, value] : settings)
    rows += (rows.empty() ? "(" : ", (") + quoted_literal(name) + ", " + quoted_literal(value) + ")";
  const std::string is_local = pooled ? "true" : "false";
  const auto sql = "SELECT name, set_config(name, value, " + is_local + ") FROM (VALUES " + rows +
                   ") AS wanted(name, value) WHERE current_setting(name, true) IS NOT NULL AND " + condition;
  FLEXI_TRY(const auto applied, run(sql, timeout));
  if (!pooled) return core::ok();
  impl_->pipeline_preamble.push_back(sql);
  for (int row = 0; row < applied.size(); ++row) {
    const std::string name(applied.text(row, 0));
    impl_->text_preamble += "SET LOCAL " + name + " = " + quoted_literal(settings.at(name)) + "; ";
  }
  return core::ok();
}

Result<void> BlockingConnection::use_read_committed(milliseconds timeout) {
  FLEXI_TRY(const bool pooled, is_pooled(timeout));
  if (!pooled) return configure({{"default_transaction_isolation", "read committed"}}, timeout);
  FLEXI_TRY(const auto level, run("SHOW default_transaction_isolation", timeout));
  if (level.text(0, 0) == "read committed") return core::ok();
  const std::string sql = "SET transaction_isolation = 'read committed';";  // it ends with the transaction
  impl_->text_preamble.insert(0, sql);
  impl_->pipeline_preamble.insert(impl_->pipeline_preamble.begin(), sql);
  return core::ok();
}

Result<void> BlockingConnection::listen(const std::string& channel, milliseconds timeout) {
  FLEXI_TRY(const bool pooled, is_pooled(timeout));
  if (pooled) return core::ok();
  FLEXI_TRY(run("LISTEN " + quoted_name(channel), timeout));
  return core::ok();
}

Result<void> BlockingConnection::cache_statements(milliseconds timeout) {
  FLEXI_TRY(const bool pooled, is_pooled(timeout));
  if (!pooled) impl_->statements.emplace();
  return core::ok();
}

Result<void> BlockingConnection::set_write_limits(milliseconds statement_timeout, milliseconds stall_timeout) {
  auto settings = stall_limits(stall_timeout);
  settings["statement_timeout"] = std::to_string(statement_timeout.count());
  return configure_if("CASE WHEN name = 'idle_in_transaction_session_timeout' THEN current_setting(name)::interval "
                      "NOT BETWEEN '1 ms' AND (value || ' ms')::interval ELSE true END",
                      settings, statement_timeout);
}

Settings stall_limits(milliseconds timeout) {
  const auto value = std::to_string(timeout.count());
  return {{"idle_in_transaction_session_timeout", value}, {"tcp_user_timeout", value}};
}

}  // namespace flexi::drivers::postgres
