// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/session.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "tables/write/table_store.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

/// The server does not say which row of a statement has failed.
core::Error of_unknown_row(core::Error error) {
  error.code = tables::kUnknownRow;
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

}  // namespace

Result<void> WriteSession::configure(bool checks_foreign_keys) {
  FLEXI_TRY(execute(
      std::string("SET innodb_lock_wait_timeout = 3, lock_wait_timeout = 3, unique_checks = 1, foreign_key_checks = ") +
      (checks_foreign_keys ? "1" : "0")));
  FLEXI_TRY(const auto limit, query("SELECT @@max_allowed_packet - 16"));
  max_statement_bytes_ = std::strtoull(limit.at(0)[0].c_str(), nullptr, 10);
  return core::ok();
}

core::Error WriteSession::refusal(const std::string& reason) {
  return of_unknown_row(core::invalid_argument("the table " + table_ +
                                               " refuses the row: " + reason.substr(0, reason.rfind(" at row "))));
}

Result<void> WriteSession::write(const std::string& table, const std::string& sql, std::uint64_t expected_rows) {
  FLEXI_TRY(finish_write());
  table_ = table;
  if (sql.size() > max_statement_bytes_)
    return refusal("its statement has " + std::to_string(sql.size()) + " bytes: raise the server's max_allowed_packet");
  FLEXI_TRY(connection_.send(sql));
  is_writing_ = true;
  expected_rows_ = expected_rows;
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
  if (!std::exchange(is_writing_, false)) return core::ok();
  if (const auto written = connection_.receive(); !written) {
    const auto& message = written.error().message;
    if (connection_.is_broken()) return written;
    if (!is_error_of_row(connection_.error_number(), connection_.sql_state()))
      return of_unknown_row(core::unavailable(message));
    // See TableWriter::conflict_clause().
    if (message.find("18446744073709551615 + ") == message.npos) return refusal(message);
    return refusal(
        "it collides with a row that has another key, either in another unique index or because the key's collation "
        "ignores case, accents or trailing spaces. Drop that index, or give the key a binary NO PAD collation");
  }
  skipped_rows_ += expected_rows_ - std::min(expected_rows_, connection_.affected_rows());
  if (connection_.warning_count() == expected_truncations_) return core::ok();
  const auto count = connection_.warning_count();
  FLEXI_TRY(const auto warnings, connection_.query("SHOW WARNINGS"));
  if (warnings.empty()) return refusal("it causes a warning, which max_error_count = 0 hides");
  std::vector<std::string> reasons;
  for (const auto& warning : warnings)
    if (!is_harmless_warning(warning[1])) reasons.push_back(warning[2]);
  if (expected_truncations_ == 0) return reasons.empty() ? core::ok() : Result<void>(refusal(reasons.front()));
  if (reasons.size() == expected_truncations_ && warnings.size() == count) return core::ok();
  std::string all = "it causes more warnings than its empty ENUM values explain";
  for (const auto& reason : reasons) all += "; " + reason;
  return refusal(all);
}

Result<drivers::mysql::Rows> WriteSession::query(const std::string& sql) {
  FLEXI_TRY(finish_write());
  auto rows = connection_.query(sql);
  if (!rows && rows.error().kind == core::ErrorKind::invalid_argument) rows.error().kind = core::ErrorKind::unavailable;
  return rows;
}

Result<void> WriteSession::execute(const std::string& sql) {
  FLEXI_TRY(query(sql));
  return core::ok();
}

Result<void> WriteSession::run_ddl(const std::string& sql) {
  FLEXI_TRY(finish_write());
  if (const auto done = connection_.execute(sql, std::chrono::hours(1)); !done)
    return core::unavailable(done.error().message + ", in: " + sql);
  return core::ok();
}

Result<void> WriteSession::roll_back() {
  if (auto finished = finish_write(); connection_.is_broken() && !finished) return finished;

  skipped_rows_ = 0;
  return execute("ROLLBACK");
}

std::uint64_t WriteSession::take_skipped_rows() { return std::exchange(skipped_rows_, 0); }

Result<Table> WriteSession::describe(const std::string& name) {
  FLEXI_TRY(finish_write());
  auto table = describe_table(connection_, name);
  if (!table && table.error().kind == core::ErrorKind::not_found) return Table{.name = name};
  if (!table || table.value().storage_engine == "InnoDB") return table;
  if (table.value().storage_engine.empty()) return core::not_found(name + " is a view: name its table");
  return core::not_found("storing rows once needs InnoDB's transactions. To fix it: ALTER TABLE " + quoted_name(name) +
                         " ENGINE = InnoDB");
}

Result<bool> WriteSession::has_rows(const std::string& table, const std::string& condition) {
  FLEXI_TRY(const auto rows, query("SELECT 1 FROM " + quoted_name(table) + " WHERE " + condition + " LIMIT 1"));
  return !rows.empty();
}

}  // namespace flexi::connectors::mysql
