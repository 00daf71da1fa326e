// SPDX-License-Identifier: Apache-2.0
#pragma once

// A connection to a user's database. Unlike the driver's errors, which concern our own storage, these carry SQLite's
// message: invalid_argument: a row was refused; not_found: the SQL or the file is wrong; unavailable: a lock or the
// disk.

#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/result.hpp"
#include "drivers/sqlite/connection.hpp"
#include "runtime/async/background_job.hpp"

namespace flexi::connectors::sqlite {

/// It does not own its bytes.
struct Value {
  enum class Class { null, integer, real, text, blob };  // the numbers are stored
  Class storage = Class::null;
  std::int64_t integer = 0;
  double real = 0;
  std::string_view bytes{};
};
inline Value integer_value(std::int64_t number) { return {.storage = Value::Class::integer, .integer = number}; }
inline Value real_value(double number) { return {.storage = Value::Class::real, .real = number}; }
inline Value text_value(std::string_view text) { return {.storage = Value::Class::text, .bytes = text}; }
inline Value blob_value(std::string_view bytes) { return {.storage = Value::Class::blob, .bytes = bytes}; }

std::string quoted_name(std::string_view name);
/// Separated by commas.
std::string quoted_names(const std::vector<std::string>& names);
/// SQLite ignores the case of ASCII letters.
bool is_same_name(std::string_view one, std::string_view other);

class Statement {
 public:
  explicit Statement(sqlite3_stmt* statement);

  /// Starts again with copies of these parameters, and releases any lock.
  core::Result<void> restart(std::span<const Value> parameters = {});
  /// Runs it to its first row, and keeps no lock. A further step() requires restart().
  /// @return the integer in that row; 0 if there is none
  core::Result<std::int64_t> run(std::span<const Value> parameters);
  /// @return whether there is a row
  core::Result<bool> step();
  /// Valid until the next step.
  const std::vector<Value>& row() const { return row_; }
  /// The name and the declared type of each column.
  std::vector<std::pair<std::string, std::string>> columns() const;
  /// Whether it has sorted rows for lack of an index.
  bool has_sorted() const;

 private:
  std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> statement_;
  std::vector<Value> row_;
};

/// Lifetime/threads: one thread; outlives its statements
class Session {
 public:
  using Mode = drivers::sqlite::Connection::Mode;
  using Stopping = std::function<bool()>;

  /// @param stopping interrupts statements and waits for locks
  static core::Result<std::unique_ptr<Session>> open(const std::string& path, Mode mode, Stopping stopping = {});
  /// A private database in an unlinked file.
  static core::Result<std::unique_ptr<Session>> open_temporary(Stopping stopping);
  /// An unchanging view that blocks no writer: a read transaction in WAL mode, and otherwise a temporary copy.
  static core::Result<std::unique_ptr<Session>> open_snapshot(const std::string& path, const Stopping& stopping);

  core::Result<Statement> prepare(const std::string& sql, std::initializer_list<Value> parameters = {});
  /// Any number of statements.
  core::Result<void> execute(const std::string& sql);
  /// Keeps the statement prepared.
  /// @return the integer in its first row; 0 if there is none
  core::Result<std::int64_t> run(const std::string& sql, std::span<const Value> parameters);
  core::Result<std::int64_t> run(const std::string& sql, std::initializer_list<Value> parameters = {}) {
    return run(sql, std::span(parameters));
  }
  using Run = std::function<core::Result<std::int64_t>(const std::string& sql, std::span<const Value> parameters)>;
  /// The next statement waits for the work, and no Statement may be in use until then. If the work fails, so does
  /// every statement until roll_back().
  core::Result<void> run_in_background(std::function<core::Result<void>(const Run&)> work);
  /// The first column of all rows.
  core::Result<std::vector<std::string>> texts(const std::string& sql, std::initializer_list<Value> parameters = {});
  int changed_rows() const { return connection_->changes(); }
  core::Result<void> roll_back();
  /// Begins a transaction that writes only temporary tables until lock().
  core::Result<void> begin_unlocked();
  /// Within one, lets other writers commit, which outside WAL mode wait for readers. No Statement may be in use.
  core::Result<void> end_read();
  /// Makes it an ordinary transaction, unless it is one.
  /// @return false: another connection has committed since begin_unlocked()
  core::Result<bool> lock();

  core::Result<bool> is_wal();
  /// Whether the file was deleted, renamed or replaced.
  bool has_moved();
  bool is_read_only();
  void disable_triggers();
  /// An SQL function of two numbers.
  using Function = std::string (*)(const Value&, const Value&);
  core::Result<void> define_function(const char* name, Function function);
  /// An SQL function that gives the number which a text spells. SQLite's own conversion may miss the nearest double.
  core::Result<void> define_number_parser(const char* name);

 private:
  bool is_stopping() const { return stopping_ && stopping_(); }
  bool wait_for_lock(int attempt);
  core::Result<void> begin_again(const char* statements);
  core::Result<void> copy_to(Session& copy);
  core::Result<void> finish_background();
  // These do not wait for the background.
  core::Result<Statement> compile(const std::string& sql);
  core::Result<std::int64_t> run_cached(const std::string& sql, std::span<const Value> parameters);

  Stopping stopping_;
  std::chrono::steady_clock::time_point locked_since_{};
  std::unique_ptr<drivers::sqlite::Connection> connection_;
  std::unordered_map<std::string, Statement> statements_;
  std::pair<const std::string, Statement>* last_run_ = nullptr;  ///< saves hashing the same text for each row
  std::optional<std::int64_t> unlocked_version_;                 ///< of the data, from begin_unlocked() until lock()
  core::Result<void> background_result_ = core::ok();
  runtime::BackgroundJob background_;  ///< last, because it uses the others
};

}  // namespace flexi::connectors::sqlite
