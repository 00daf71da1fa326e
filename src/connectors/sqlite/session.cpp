// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/session.hpp"

#include <sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <thread>

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kLockTimeout{2'000}, kLockPoll{2};
constexpr std::size_t kMaxPreparedStatements = 512;
constexpr int kInstructionsPerStopCheck = 100'000;
/// How much of a database is copied under one lock.
constexpr std::int64_t kFirstCopyBytes = 1 << 20, kMaxCopyBytes = 256 << 20;

/// @param statement_fault the kind of SQLITE_ERROR
core::Error last_error(sqlite3* db, core::ErrorKind statement_fault = core::ErrorKind::not_found) {
  auto error = core::unavailable(sqlite3_errmsg(db));
  switch (sqlite3_errcode(db) & 0xff) {
    case SQLITE_CONSTRAINT:
    case SQLITE_MISMATCH:
    case SQLITE_TOOBIG: error.kind = core::ErrorKind::invalid_argument; break;
    case SQLITE_ERROR: error.kind = statement_fault; break;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB: error.kind = core::ErrorKind::not_found; break;
    case SQLITE_BUSY: error.message = "the database is locked by another connection's transaction"; break;
    default: break;
  }
  return error;
}

[[gnu::always_inline]] inline int bind_value(sqlite3_stmt* statement, int index, const Value& value,
                                             sqlite3_destructor_type lifetime) {
  const char* bytes = value.bytes.empty() ? "" : value.bytes.data();  // a null pointer would be NULL
  switch (value.storage) {
    case Value::Class::integer: return sqlite3_bind_int64(statement, index, value.integer);
    case Value::Class::real: return sqlite3_bind_double(statement, index, value.real);
    case Value::Class::text:
      return sqlite3_bind_text64(statement, index, bytes, value.bytes.size(), lifetime, SQLITE_UTF8);
    case Value::Class::blob: return sqlite3_bind_blob64(statement, index, bytes, value.bytes.size(), lifetime);
    default: return sqlite3_bind_null(statement, index);
  }
}

/// Each call of sqlite3_column_*() would look the column up again. Its value is unprotected, which matters only to a
/// connection that threads share.
[[gnu::always_inline]] inline Value column_value(sqlite3_stmt* statement, int index) {
  auto* value = sqlite3_column_value(statement, index);
  const int type = sqlite3_value_type(value);
  if (type == SQLITE_NULL) return {};
  if (type == SQLITE_INTEGER) return integer_value(sqlite3_value_int64(value));
  if (type == SQLITE_FLOAT) return real_value(sqlite3_value_double(value));
  const void* data = type == SQLITE_TEXT ? sqlite3_value_text(value) : sqlite3_value_blob(value);
  const std::string_view bytes(data ? static_cast<const char*>(data) : "",
                               static_cast<std::size_t>(sqlite3_value_bytes(value)));
  return type == SQLITE_TEXT ? text_value(bytes) : blob_value(bytes);
}

}  // namespace

std::string quoted_name(std::string_view name) {
  std::string text = "\"";
  for (const char c : name) text.append(c == '"' ? 2 : 1, c);
  return text + '"';
}

std::string quoted_names(const std::vector<std::string>& names) {
  std::string text;
  for (const auto& name : names) text.append(text.empty() ? "" : ", ").append(quoted_name(name));
  return text;
}

bool is_same_name(std::string_view one, std::string_view other) {
  return one.size() == other.size() &&
         (one.empty() || sqlite3_strnicmp(one.data(), other.data(), static_cast<int>(one.size())) == 0);
}

Statement::Statement(sqlite3_stmt* statement) : statement_(statement, sqlite3_finalize) {}

Result<void> Statement::restart(std::span<const Value> parameters) {
  sqlite3_reset(statement_.get());
  sqlite3_clear_bindings(statement_.get());
  for (int index = 0; const auto& value : parameters)
    if (bind_value(statement_.get(), ++index, value, SQLITE_TRANSIENT) != SQLITE_OK)
      return last_error(sqlite3_db_handle(statement_.get()));
  return core::ok();
}

Result<std::int64_t> Statement::run(std::span<const Value> parameters) {
  auto* statement = statement_.get();
  int code = SQLITE_OK;
  // Those of the last run may no longer exist.
  if (std::ssize(parameters) < sqlite3_bind_parameter_count(statement)) sqlite3_clear_bindings(statement);
  for (int index = 0; const auto& value : parameters)
    if (code == SQLITE_OK) code = bind_value(statement, ++index, value, SQLITE_STATIC);
  if (code == SQLITE_OK) code = sqlite3_step(statement);
  Result<std::int64_t> first = 0;
  if (code == SQLITE_ROW) first = column_value(statement, 0).integer;
  else if (code != SQLITE_DONE) first = last_error(sqlite3_db_handle(statement), core::ErrorKind::invalid_argument);
  sqlite3_reset(statement);
  return first;
}

Result<bool> Statement::step() {
  const int code = sqlite3_step(statement_.get());
  if (code == SQLITE_DONE) return false;
  if (code != SQLITE_ROW) return last_error(sqlite3_db_handle(statement_.get()), core::ErrorKind::invalid_argument);
  row_.resize(static_cast<std::size_t>(sqlite3_column_count(statement_.get())));
  for (int index = 0; auto& value : row_) value = column_value(statement_.get(), index++);
  return true;
}

std::vector<std::pair<std::string, std::string>> Statement::columns() const {
  std::vector<std::pair<std::string, std::string>> list;
  for (int index = 0; index < sqlite3_column_count(statement_.get()); ++index) {
    const char* declared = sqlite3_column_decltype(statement_.get(), index);
    list.emplace_back(sqlite3_column_name(statement_.get(), index), declared ? declared : "");
  }
  return list;
}

bool Statement::has_sorted() const { return sqlite3_stmt_status(statement_.get(), SQLITE_STMTSTATUS_SORT, 0) > 0; }

Result<std::unique_ptr<Session>> Session::open(const std::string& path, Mode mode, Stopping stopping) {
  if (mode != Mode::read_write_create && ::access(path.c_str(), R_OK) != 0)
    return core::not_found(path + " cannot be opened: " + std::strerror(errno));
  auto session = std::make_unique<Session>();
  session->stopping_ = std::move(stopping);
  FLEXI_TRY(session->connection_, drivers::sqlite::Connection::open(path, mode));
  const auto on_lock = [](void* self, int attempt) -> int {
    return static_cast<Session*>(self)->wait_for_lock(attempt);
  };
  const auto on_progress = [](void* self) -> int { return static_cast<Session*>(self)->is_stopping(); };
  sqlite3_busy_handler(session->connection_->handle(), on_lock, session.get());
  sqlite3_progress_handler(session->connection_->handle(), kInstructionsPerStopCheck, on_progress, session.get());
  return session;
}

Result<std::unique_ptr<Session>> Session::open_temporary(Stopping stopping) {
  return open("", Mode::read_write_create, std::move(stopping));
}

Result<std::unique_ptr<Session>> Session::open_snapshot(const std::string& path, const Stopping& stopping) {
  FLEXI_TRY(auto live, open(path, Mode::read_only, stopping));
  FLEXI_TRY(const bool has_wal, live->is_wal());
  if (has_wal) {
    FLEXI_TRY(live->execute("BEGIN; SELECT count(*) FROM sqlite_schema"));
    return live;
  }
  FLEXI_TRY(auto copy, open_temporary(stopping));
  FLEXI_TRY(live->copy_to(*copy));
  return copy;
}

/// The lock is released between steps. A commit of the application restarts the copy, which then takes longer steps.
Result<void> Session::copy_to(Session& copy) {
  FLEXI_TRY(const auto page_bytes, run("PRAGMA page_size"));
  FLEXI_TRY(const auto encoding, texts("PRAGMA encoding"));
  FLEXI_TRY(copy.execute("PRAGMA encoding = '" + encoding.at(0) +
                         "'; PRAGMA page_size = " + std::to_string(page_bytes)));
  const std::unique_ptr<sqlite3_backup, int (*)(sqlite3_backup*)>
      backup(sqlite3_backup_init(copy.connection_->handle(), "main", connection_->handle(), "main"),
             sqlite3_backup_finish);
  if (!backup) return last_error(copy.connection_->handle());
  for (std::int64_t step_bytes = kFirstCopyBytes, copied = 0; step_bytes <= kMaxCopyBytes && !is_stopping();) {
    const auto pages = step_bytes / page_bytes;
    const int code = sqlite3_backup_step(backup.get(), static_cast<int>(pages));
    if (code == SQLITE_DONE) return core::ok();
    if (code != SQLITE_OK)
      return core::unavailable(std::string("the database cannot be copied to the temporary folder: ") +
                               sqlite3_errstr(code));
    const auto expected = copied + pages;
    copied = sqlite3_backup_pagecount(backup.get()) - sqlite3_backup_remaining(backup.get());
    if (copied < expected) step_bytes *= 4;
  }
  return core::unavailable(
      "the database changes too often to be read without blocking its writers. To fix it: PRAGMA journal_mode = WAL");
}

bool Session::wait_for_lock(int attempt) {
  const auto now = std::chrono::steady_clock::now();
  if (attempt == 0) locked_since_ = now;
  if (is_stopping() || now - locked_since_ > kLockTimeout) return false;
  std::this_thread::sleep_for(kLockPoll);
  return true;
}

Result<Statement> Session::compile(const std::string& sql) {
  sqlite3_stmt* prepared = nullptr;
  if (sqlite3_prepare_v2(connection_->handle(), sql.c_str(), -1, &prepared, nullptr) != SQLITE_OK)
    return last_error(connection_->handle());
  return Statement(prepared);
}

Result<Statement> Session::prepare(const std::string& sql, std::initializer_list<Value> parameters) {
  FLEXI_TRY(finish_background());
  FLEXI_TRY(auto statement, compile(sql));
  FLEXI_TRY(statement.restart(parameters));
  return statement;
}

Result<void> Session::execute(const std::string& sql) {
  FLEXI_TRY(finish_background());
  if (sqlite3_exec(connection_->handle(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
    return last_error(connection_->handle());
  return core::ok();
}

Result<std::int64_t> Session::run(const std::string& sql, std::span<const Value> parameters) {
  FLEXI_TRY(finish_background());
  return run_cached(sql, parameters);
}

Result<void> Session::run_in_background(std::function<Result<void>(const Run&)> work) {
  FLEXI_TRY(finish_background());
  return background_.start([this, work = std::move(work)] {
    return work(std::bind_front(&Session::run_cached, this));
  });
}

Result<void> Session::begin_unlocked() {
  FLEXI_TRY(unlocked_version_, run("PRAGMA data_version"));
  return execute("BEGIN");
}

/// A statement that has altered a table has taken the lock, and must not be committed yet.
Result<void> Session::begin_again(const char* statements) {
  FLEXI_TRY(finish_background());
  return sqlite3_txn_state(connection_->handle(), "main") == SQLITE_TXN_WRITE ? core::ok() : execute(statements);
}

Result<void> Session::end_read() { return unlocked_version_ ? begin_again("COMMIT; BEGIN") : core::ok(); }

Result<bool> Session::lock() {
  const auto before = std::exchange(unlocked_version_, std::nullopt);
  if (!before) return true;
  FLEXI_TRY(begin_again("COMMIT; BEGIN IMMEDIATE"));
  FLEXI_TRY(const auto version, run("PRAGMA data_version"));
  return version == *before;
}

Result<void> Session::finish_background() {
  if (!background_result_) return background_result_;
  auto finished = background_.finish();
  if (!finished) background_result_ = finished;
  return finished;
}

Result<std::int64_t> Session::run_cached(const std::string& sql, std::span<const Value> parameters) {
  if (!last_run_ || last_run_->first != sql) {
    last_run_ = nullptr;
    auto found = statements_.find(sql);
    if (found == statements_.end()) {
      if (statements_.size() >= kMaxPreparedStatements) statements_.clear();
      FLEXI_TRY(auto prepared, compile(sql));
      found = statements_.emplace(sql, std::move(prepared)).first;
    }
    last_run_ = &*found;
  }
  auto first = last_run_->second.run(parameters);
  if (first) return first;
  last_run_ = nullptr;
  statements_.erase(sql);
  FLEXI_TRY(compile(sql));  // after a migration, the statement may be at fault rather than the row
  return first;
}

Result<std::vector<std::string>> Session::texts(const std::string& sql, std::initializer_list<Value> parameters) {
  FLEXI_TRY(auto statement, prepare(sql, parameters));
  for (std::vector<std::string> list;;) {
    FLEXI_TRY(const bool has_row, statement.step());
    if (!has_row) return list;
    list.emplace_back(statement.row().front().bytes);
  }
}

Result<void> Session::roll_back() {
  (void)background_.finish();  // its rows are undone too
  background_result_ = core::ok();
  return connection_->in_transaction() ? execute("ROLLBACK") : core::ok();
}

Result<bool> Session::is_wal() {
  FLEXI_TRY(const auto mode, texts("PRAGMA journal_mode"));
  return mode.at(0) == "wal";
}

bool Session::has_moved() {
  int moved = 0;
  sqlite3_file_control(connection_->handle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  return moved != 0;
}

bool Session::is_read_only() { return sqlite3_db_readonly(connection_->handle(), "main") != 0; }

Result<void> Session::define_function(const char* name, Function function) {
  const auto call = [](sqlite3_context* context, int, sqlite3_value** arguments) {
    const auto number = [](sqlite3_value* value) {
      if (sqlite3_value_type(value) == SQLITE_FLOAT) return real_value(sqlite3_value_double(value));
      return integer_value(sqlite3_value_int64(value));
    };
    const auto text =
        reinterpret_cast<Function>(sqlite3_user_data(context))(number(arguments[0]), number(arguments[1]));
    sqlite3_result_text64(context, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
  };
  const int code = sqlite3_create_function(connection_->handle(), name, 2, SQLITE_UTF8 | SQLITE_DIRECTONLY,
                                           reinterpret_cast<void*>(function), call, nullptr, nullptr);
  if (code != SQLITE_OK) return last_error(connection_->handle());
  return core::ok();
}

Result<void> Session::define_number_parser(const char* name) {
  const auto call = [](sqlite3_context* context, int, sqlite3_value** arguments) {
    if (sqlite3_value_type(arguments[0]) != SQLITE_TEXT) return sqlite3_result_value(context, arguments[0]);
    const auto* begin = reinterpret_cast<const char*>(sqlite3_value_text(arguments[0]));
    const auto* end = begin + sqlite3_value_bytes(arguments[0]);
    const auto is_whole = [end](std::from_chars_result read) { return read.ec == std::errc() && read.ptr == end; };
    std::int64_t integer = 0;
    double real = 0;
    if (is_whole(std::from_chars(begin, end, integer))) sqlite3_result_int64(context, integer);
    else if (is_whole(std::from_chars(begin, end, real))) sqlite3_result_double(context, real);
    else sqlite3_result_value(context, arguments[0]);
  };
  const int code = sqlite3_create_function(connection_->handle(), name, 1, SQLITE_UTF8 | SQLITE_DIRECTONLY, nullptr,
                                           call, nullptr, nullptr);
  if (code != SQLITE_OK) return last_error(connection_->handle());
  return core::ok();
}

void Session::disable_triggers() {
  sqlite3_db_config(connection_->handle(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
}

}  // namespace flexi::connectors::sqlite
