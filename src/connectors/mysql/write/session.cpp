// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/session.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "connectors/mysql/write/bulk_command.hpp"
#include "core/error_codes.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "tables/write/stall_timeout.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

/// The server does not say which row of a statement has failed.
core::Error of_unknown_row(core::Error error) {
  error.code = tables::kUnknownRow;
  return error;
}

core::Error refusal_by(const std::string& table, const std::string& reason) {
  return of_unknown_row(core::invalid_argument("the table " + table +
                                               " refuses the row: " + reason.substr(0, reason.rfind(" at row "))));
}

/// For a statement that has no user's rows, so that none becomes a dead letter.
core::Error of_no_row(core::Error error) {
  if (error.kind == core::ErrorKind::invalid_argument) error.kind = core::ErrorKind::unavailable;
  return error;
}

bool is_error_of_row(unsigned number, std::string_view state) {
  constexpr unsigned kWithoutOwnState[] = {
      1265,        // truncated, or not a value of the ENUM
      1300,        // invalid characters
      1364,        // no default
      1366,        // incorrect value
      1118,        // row too large
      1526,        // no partition
      1644,        // SIGNAL in a trigger
      3643,        // another SRID
      3819,        // CHECK
      3854, 3988,  // not in the character set
  };
  return state.starts_with("22") || state.starts_with("23") || std::ranges::count(kWithoutOwnState, number) > 0;
}

/// Deprecated syntax, no data for a trigger's SELECT, unsafe for a statement log, and a trigger's own warning.
bool is_harmless_warning(std::string_view code) {
  return code == "1287" || code == "1329" || code == "1592" || code == "1642";
}

/// It would have stopped an ordinary INSERT too.
bool is_unrelated_to_bulk(unsigned number) {
  constexpr unsigned kNumbers[] = {
      1021, 1114,        // disk or table full
      1053, 1317, 1927,  // shutdown, KILL
      1142, 1143,        // no privilege
      1205, 1213,        // lock time-out, deadlock
      1290, 1792, 1836,  // read-only
  };
  return std::ranges::count(kNumbers, number) > 0;
}

/// Earlier releases lose rows (MDEV-24411, MDEV-34958). The release notes of each of these list the later fix.
bool runs_triggers_in_bulk(unsigned long version) {
  constexpr unsigned long kFirstOfSeries[] = {10'05'28, 10'06'21, 10'11'11, 11'04'05, 11'07'02}, kFirstOfAll = 11'08'01;
  const auto is_reached = [version](unsigned long first) { return version / 100 == first / 100 && version >= first; };
  return version >= kFirstOfAll || std::ranges::any_of(kFirstOfSeries, is_reached);
}

/// Without the privilege, the catalog may hide triggers. Grants by role or pattern are not found.
std::string lacks_trigger_privilege(const std::string& table) {
  const auto lacks = [](const std::string& level, const std::string& condition) {
    return "NOT EXISTS (SELECT 1 FROM information_schema." + level + "_privileges WHERE privilege_type = 'TRIGGER' " +
           "AND BINARY replace(grantee, '''', '') = current_user()" + condition + ")";
  };
  const std::string in_schema = " AND BINARY table_schema = DATABASE()";
  return lacks("user", "") + " AND " + lacks("schema", in_schema) + " AND " +
         lacks("table", in_schema + " AND BINARY table_name = " + literal(table));
}

/// Bulk execution needs a log of rows, and is kept away from triggers.
std::string bulk_obstacle_query(const std::string& table, unsigned long version) {
  const auto may_hide_harm = runs_triggers_in_bulk(version) ? "false" : lacks_trigger_privilege(table);
  return "SELECT (@@log_bin AND @@binlog_format = 'STATEMENT') OR (" + may_hide_harm +
         ") OR count(*) > 0 FROM information_schema.triggers "
         "WHERE event_object_schema = DATABASE() AND event_object_table = " +
         literal(table);
}

/// For a client that stops between statements, while it sends one, and while it reads a result.
std::string stall_settings(std::chrono::seconds timeout) {
  const auto seconds = std::to_string(timeout.count());
  return "wait_timeout = " + seconds + ", net_read_timeout = " + seconds + ", net_write_timeout = " + seconds;
}

}  // namespace

Result<void> WriteSession::configure(bool checks_foreign_keys) {
  const std::string statements[] = {
      "SET innodb_lock_wait_timeout = 3, lock_wait_timeout = 3, unique_checks = 1, foreign_key_checks = " +
          std::string(checks_foreign_keys ? "1" : "0") + ", " + stall_settings(tables::kWriteStallTimeout),
      "SELECT @@max_allowed_packet - 16"};
  FLEXI_TRY(const auto answers, query_all(statements));
  max_statement_bytes_ = std::strtoull(answers.at(1).rows.at(0)[0].c_str(), nullptr, 10);
  return core::ok();
}

Result<void> WriteSession::release() {
  connection_.set_bulk(false);
  FLEXI_TRY(defer("DO release_all_locks()"));
  FLEXI_TRY(defer("SET " + stall_settings(Connection::kNoStallTimeout)));
  FLEXI_TRY(finish_write());
  return core::ok();
}

Result<void> WriteSession::write(const std::string& table, const std::string& sql, std::uint64_t expected_rows) {
  if (sql.size() <= max_statement_bytes_) return add({.table = table, .expected_rows = expected_rows}, sql);
  return refusal_by(table, "its statement has " + std::to_string(sql.size()) +
                               " bytes: raise the server's max_allowed_packet");
}

Result<std::optional<std::uint32_t>> WriteSession::prepare_bulk(const std::string& table, const std::string& sql) {
  const bool fits = std::max(BulkCommand::kMaxBytes, sql.size()) <= max_statement_bytes_;
  if (!fits || bulk_support_ == BulkSupport::fails || !connection_.offers_bulk_execution()) return std::nullopt;
  FLEXI_TRY(const auto obstacle, query(bulk_obstacle_query(table, connection_.server_version())));
  if (obstacle.at(0)[0] != "0") return std::nullopt;
  const auto statement = connection_.prepare(sql);
  if (statement) return std::optional(statement.value());
  if (is_unrelated_to_bulk(connection_.error_number())) return failure_of({}, statement.error());
  // The transaction is repeated, because an error may have ended it.
  return give_up_bulk(statement.error());
}

Result<void> WriteSession::write_bulk(const std::string& table, const BulkCommand& command, std::uint64_t expected_rows,
                                      std::uint64_t required_rows) {
  FLEXI_TRY(finish_write());
  FLEXI_TRY(connection_.send_command(BulkCommand::kCode, command.payload()));
  running_ = {{.table = table, .expected_rows = expected_rows, .required_rows = required_rows, .is_bulk = true}};
  return core::ok();
}

Result<void> WriteSession::learn_bulk_support(const Result<void>& received) {
  if (received) {
    bulk_support_ = BulkSupport::works;
    return core::ok();
  }
  const auto number = connection_.error_number();
  if (is_unrelated_to_bulk(number) || is_error_of_row(number, connection_.sql_state())) return core::ok();
  return give_up_bulk(received.error());
}

core::Error WriteSession::give_up_bulk(const core::Error& error) {
  const bool is_outage = connection_.is_broken() && bulk_support_ == BulkSupport::works;
  if (is_outage) return error;
  bulk_support_ = BulkSupport::fails;
  return core::with_code(tables::kWriteAgain, core::unavailable(error.message));
}

Result<void> WriteSession::defer(const std::string& sql) { return add({}, sql); }

Result<void> WriteSession::add(Statement statement, const std::string& sql) {
  constexpr std::size_t kMaxBatchBytes = 512 << 10, kLargeStatementBytes = 64 << 10;
  constexpr std::string_view kShowWarnings = ";SHOW WARNINGS";
  if (batch_.size() + kShowWarnings.size() + sql.size() >= std::min(kMaxBatchBytes, max_statement_bytes_)) {
    FLEXI_TRY(send_batch());
  }
  if (!collected_.empty()) {
    // The next statement clears them.
    collected_.back().shows_warnings = !collected_.back().table.empty();
    batch_.append(collected_.back().shows_warnings ? kShowWarnings : "").append(";");
  }
  batch_ += sql;
  collected_.push_back(std::move(statement));
  if (sql.size() >= kLargeStatementBytes || !connection_.takes_batches()) return send_batch();
  return core::ok();
}

Result<void> WriteSession::send_batch() {
  auto statements = std::exchange(collected_, {});
  const auto sql = std::exchange(batch_, {});
  if (statements.empty()) return core::ok();
  FLEXI_TRY(receive_batch());
  FLEXI_TRY(connection_.send(sql));
  running_ = std::move(statements);
  return core::ok();
}

Result<void> WriteSession::write_invalid_enums(const std::string& table, const std::string& sql,
                                               std::uint64_t expected_rows, std::size_t invalid_enums) {
  FLEXI_TRY(execute("SET @strict_mode = @@sql_mode, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'"));
  expected_truncations_ = invalid_enums;
  auto written = write(table, sql, expected_rows);
  if (written) written = finish_write();
  expected_truncations_ = 0;
  FLEXI_TRY(connection_.is_broken() ? core::ok() : execute("SET sql_mode = @strict_mode"));
  return written;
}

Result<void> WriteSession::finish_write() {
  FLEXI_TRY(send_batch());
  return receive_batch();
}

Result<void> WriteSession::receive_batch() {
  const auto statements = std::exchange(running_, {});
  if (statements.empty()) return core::ok();
  std::vector<drivers::mysql::Answer> answers;
  auto received = connection_.receive_all(answers);
  if (statements.front().is_bulk) {
    FLEXI_TRY(learn_bulk_support(received));
  }
  std::size_t next = 0;
  for (const auto& statement : statements) {
    const auto own = next;
    next += statement.shows_warnings ? 2 : 1;
    if (next > answers.size() && received)
      return core::unavailable("the server has run only some of several statements");
    if (next > answers.size()) return failure_of(statement, std::move(received).error());
    const auto& answer = answers[own];
    if (answer.affected_rows < statement.required_rows)
      return give_up_bulk(core::unavailable("the server has stored only some rows of a bulk command"));
    skipped_rows_ += statement.expected_rows - std::min(statement.expected_rows, answer.affected_rows);
    if (statement.table.empty() || answer.warning_count == expected_truncations_) continue;
    auto warnings = std::move(answers[next - 1].rows);
    if (!statement.shows_warnings) {
      FLEXI_TRY(warnings, connection_.query("SHOW WARNINGS"));
    }
    FLEXI_TRY(check_warnings(statement.table, answer.warning_count, warnings));
  }
  return received;
}

core::Error WriteSession::failure_of(const Statement& statement, core::Error error) const {
  if (connection_.is_broken()) return error;
  if (error.kind == core::ErrorKind::permission_denied) return of_unknown_row(std::move(error));
  if (statement.table.empty() || !is_error_of_row(connection_.error_number(), connection_.sql_state()))
    return of_unknown_row(core::unavailable(error.message));
  // The server's words for TableWriter::conflict_clause().
  if (!connection_.server_message().contains("18446744073709551615 + "))
    return refusal_by(statement.table, error.message);
  return refusal_by(
      statement.table,
      "it collides with a row that has another key, either in another unique index or because the key's collation "
      "ignores case, accents or trailing spaces. Drop that index, or give the key a binary NO PAD collation");
}

Result<void> WriteSession::check_warnings(const std::string& table, unsigned count,
                                          const drivers::mysql::Rows& warnings) const {
  if (warnings.empty()) return refusal_by(table, "it causes a warning, which max_error_count = 0 hides");
  std::vector<std::string> reasons;
  for (const auto& warning : warnings)
    if (!is_harmless_warning(warning[1])) reasons.push_back(warning[2]);
  if (expected_truncations_ == 0 && reasons.empty()) return core::ok();
  if (expected_truncations_ == 0) return refusal_by(table, reasons.front());
  if (reasons.size() == expected_truncations_ && warnings.size() == count) return core::ok();
  std::string all = "it causes more warnings than its empty ENUM values explain";
  for (const auto& reason : reasons) all += "; " + reason;
  return refusal_by(table, all);
}

Result<std::vector<drivers::mysql::Answer>> WriteSession::query_all(std::span<const std::string> statements) {
  FLEXI_TRY(finish_write());
  std::vector<drivers::mysql::Answer> answers;
  if (auto asked = connection_.query_all(statements, answers); !asked) return of_no_row(std::move(asked).error());
  return answers;
}

Result<drivers::mysql::Rows> WriteSession::query(const std::string& sql) {
  FLEXI_TRY(finish_write());
  auto rows = connection_.query(sql);
  if (!rows) return of_no_row(std::move(rows).error());
  return rows;
}

Result<void> WriteSession::execute(const std::string& sql) {
  FLEXI_TRY(query(sql));
  return core::ok();
}

Result<void> WriteSession::finish_row_writes() {
  const bool has_rows = std::ranges::any_of(collected_, [](const Statement& each) { return !each.table.empty(); });
  return has_rows ? finish_write() : receive_batch();
}

Result<drivers::mysql::Rows> WriteSession::query_long(const std::string& sql) {
  constexpr std::chrono::hours kTimeout{1};
  // The caller must know whether a failure is that of the commit.
  FLEXI_TRY(sql == "COMMIT" ? finish_write() : finish_row_writes());
  auto rows = query_after_deferred(sql, kTimeout);
  if (rows || connection_.is_broken() || !is_error_of_row(connection_.error_number(), connection_.sql_state()))
    return rows;
  return drivers::lasting_error(rows.error().message);
}

Result<drivers::mysql::Rows> WriteSession::query_after_deferred(const std::string& sql,
                                                                std::chrono::milliseconds timeout) {
  if (collected_.empty()) return connection_.query(sql, timeout);
  collected_.clear();
  FLEXI_TRY(connection_.send(std::exchange(batch_, {}) + ";" + sql));
  std::vector<drivers::mysql::Answer> answers;
  FLEXI_TRY(connection_.receive_all(answers, timeout));
  return std::move(answers.back().rows);
}

Result<void> WriteSession::run_ddl(const std::string& sql) {
  FLEXI_TRY(finish_row_writes());
  constexpr unsigned kRowTooLarge = 1118;
  auto done = query_long(sql);
  // InnoDB's strict mode judges a table by the largest row that it could have. A row that is too large still fails. The
  // mode stays off for the temporary tables that follow.
  if (!done && connection_.error_number() == kRowTooLarge) {
    (void)connection_.execute("SET SESSION innodb_strict_mode = OFF");  // it may need a privilege
    done = query_long(sql);
  }
  if (done) return core::ok();
  const auto message = done.error().message + ", in: " + sql;
  const auto& state = connection_.sql_state();
  const bool is_refused = state.starts_with("42") || is_error_of_row(connection_.error_number(), state);
  return is_refused && !connection_.is_broken() ? drivers::lasting_error(message) : core::unavailable(message);
}

Result<void> WriteSession::roll_back() {
  batch_.clear();
  collected_.clear();
  if (auto finished = finish_write(); connection_.is_broken() && !finished) return finished;

  skipped_rows_ = 0;
  return execute("ROLLBACK");
}

std::uint64_t WriteSession::take_skipped_rows() { return std::exchange(skipped_rows_, 0); }

Result<bool> WriteSession::has_rows(const std::string& table, const std::string& condition) {
  FLEXI_TRY(const auto rows, query("SELECT 1 FROM " + quoted_name(table) + " WHERE " + condition + " LIMIT 1"));
  return !rows.empty();
}

}  // namespace flexi::connectors::mysql
