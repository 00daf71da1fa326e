// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/session.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "core/error_codes.hpp"
#include "formats/parquet/vector_reader.hpp"
#include "runtime/async/slow_call.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::duckdb {

using core::Result;

namespace {

struct OpenFile {
  duck::Owned<duck::Database> database{};
  Session::Mode mode = Session::Mode::read;
  int sessions = 0, holds = 0;
  bool has_writer = false;
  std::uint64_t writers = 0;
};

struct OpenFiles {
  std::mutex mutex;
  std::map<std::string, OpenFile> by_path;
  std::set<std::string> unlimited;  ///< the paths whose loads have exceeded a MemoryLimit
};

OpenFiles& open_files() {
  static auto* const files = new OpenFiles;  // never destroyed, because a probe may outlive main()
  return *files;
}

/// Under the mutex.
void close_if_unused(const std::string& path) {
  const auto& file = open_files().by_path[path];
  if (file.sessions == 0 && file.holds == 0) open_files().by_path.erase(path);
}

/// DuckDB's messages begin with their class.
core::Error error_of(const char* message) {
  const std::string_view text = message ? message : "DuckDB gave no reason";
  const std::string line(text.substr(0, text.find('\n')));
  for (const auto* kind : {"Constraint", "Conversion", "Out of Range", "Invalid Input"})
    if (text.starts_with(kind)) return core::invalid_argument(line);
  for (const auto* kind : {"Catalog", "Binder", "Parser"})
    if (text.starts_with(kind)) return core::not_found(line);
  if (text.contains("not a valid DuckDB")) return core::not_found("the file is not a DuckDB database");
  if (text.contains("Could not set lock"))
    return core::unavailable("the database is locked by another program: close it there", line);
  return core::unavailable(line);
}

/// A failed commit gives only the words of its cause.
bool is_out_of_memory(const core::Error& error) {
  const auto is_mentioned = [&error](const char* words) { return error.message.contains(words); };
  return error.kind == core::ErrorKind::unavailable &&
         std::ranges::any_of(std::array{"failed to allocate", "could not allocate", "failed to pin"}, is_mentioned);
}

/// Those of a killed process. No other can have the database open.
void remove_spilled_blocks(const std::string& folder) {
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder, ignored))
    if (file.path().filename().string().starts_with("duckdb_temp_")) std::filesystem::remove(file, ignored);
  ::rmdir(folder.c_str());
}

Result<duck::Owned<duck::Database>> open_instance(const std::string& path, Session::Mode mode) {
  duck::Config* config = nullptr;
  if (duck::create_config(&config)) return core::unavailable("DuckDB cannot be configured");
  const duck::Owned<duck::Config> owned_config(config);
  const auto spill_folder = path + ".tmp";  // its default would begin with the prefix below
  // With one thread, a query gives its rows in the same order when it resumes, and defaults follow the order of rows.
  const std::pair<const char*, const char*> settings[] = {
      {"autoinstall_known_extensions", "false"},
      {"autoload_known_extensions", "false"},
      {"threads", "1"},
      {"async_threads", "0"},
      {"temp_directory", spill_folder.c_str()},
      {"checkpoint_threshold", "64MiB"},      // the store asks for one earlier
      {"write_buffer_row_group_count", "1"},  // of a long transaction
      {"access_mode", mode == Session::Mode::read ? "READ_ONLY" : "READ_WRITE"}};
  for (const auto& [name, value] : settings)
    if (duck::set_config(config, name, value))
      return core::unavailable(std::string("DuckDB refuses the setting ") + name);
  // By default, only this version could open a new file. An existing one keeps its format.
  std::error_code unknown;
  if (!std::filesystem::exists(path, unknown) && duck::set_config(config, "storage_compatibility_version", "v1.4.0"))
    return core::unavailable("DuckDB refuses the setting storage_compatibility_version");
  duck::Database* database = nullptr;
  char* message = nullptr;
  // Without the prefix, a path such as a.csv would open a database in memory.
  if (duck::open_ext(("duckdb:" + path).c_str(), &database, config, &message))
    return error_of(duck::Owned<char>(message).get());
  if (mode == Session::Mode::write) remove_spilled_blocks(spill_folder);
  return duck::Owned<duck::Database>(database);
}

void interrupt_query(duck::Connection* connection) {
  using Function = void(duck::Connection*);
  static auto* const function = reinterpret_cast<Function*>(duck::find_function("duckdb_interrupt"));
  function(connection);
}

/// duckdb_query() would spin on a core for as long as one of DuckDB's threads has the statement's only task.
Result<void> run_checkpoint(duck::Connection* connection) {
  duck::Statement* statement = nullptr;
  const bool is_invalid = duck::prepare(connection, "CHECKPOINT", &statement);
  const duck::Owned<duck::Statement> owned_statement(statement);
  if (is_invalid) return error_of(duck::prepare_error(statement));
  duck::Pending* pending = nullptr;
  auto state = duck::pending_prepared(statement, &pending) ? duck::PendingState::error : duck::PendingState::not_ready;
  const duck::Owned<duck::Pending> owned_pending(pending);
  for (; state != duck::PendingState::ready; state = duck::pending_execute_task(pending)) {
    if (state == duck::PendingState::error) return error_of(duck::pending_error(pending));
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  const duck::Owned<duck::Rows> rows(new duck::Rows{});
  if (duck::execute_pending(pending, rows.get())) return error_of(duck::result_error(rows.get()));
  return core::ok();
}

std::string enclosed(std::string_view text, char quote) {
  std::string sql(1, quote);
  for (const char c : text) sql.append(c == quote ? 2 : 1, c);
  return sql + quote;
}

}  // namespace

std::string quoted_name(std::string_view name) { return enclosed(name, '"'); }

std::string literal(std::string_view text) {
  std::string sql;
  for (auto nul = text.find('\0'); nul != text.npos; nul = text.find('\0')) {
    sql += enclosed(text.substr(0, nul), '\'') + ", chr(0), ";
    text.remove_prefix(nul + 1);
  }
  return sql.empty() ? enclosed(text, '\'') : "concat(" + sql + enclosed(text, '\'') + ")";
}

core::Error take_error(duck::Appender* appender) {
  constexpr std::pair<int, const char*> kClasses[] = {{1, "Out of Range"},  {2, "Conversion"},  {13, "Catalog"},
                                                      {14, "Parser"},       {18, "Constraint"}, {24, "Binder"},
                                                      {32, "Invalid Input"}};
  constexpr std::string_view kPrefix = "Failed to append: ";
  if (!appender) return core::unavailable("DuckDB takes no rows");
  const duck::Owned<duck::ErrorData> error(duck::appender_error_data(appender));
  const char* reason = duck::error_data_message(error.get());
  std::string message = reason ? reason : "DuckDB takes no rows";
  if (message.starts_with(kPrefix)) message.erase(0, kPrefix.size());
  const int type = duck::error_data_error_type(error.get());
  for (const auto& [number, name] : kClasses)
    if (number == type) message.insert(0, std::string(name) + " Error: ");
  duck::appender_clear(appender);
  return error_of(message.c_str());
}

FileHold::FileHold(std::string path) : path_(std::move(path)) {
  const std::lock_guard lock(open_files().mutex);
  ++open_files().by_path[path_].holds;
}

FileHold::~FileHold() {
  const std::lock_guard lock(open_files().mutex);
  --open_files().by_path[path_].holds;
  close_if_unused(path_);
}

Result<std::unique_ptr<Session>> Session::open(const std::string& path, Mode mode) {
  using namespace std::chrono_literals;
  FLEXI_TRY(duck::load());
  std::error_code failed;
  const auto file = std::filesystem::weakly_canonical(path, failed);
  if (failed || (mode == Mode::read && !exists(file, failed))) return core::not_found("there is no such file");
  for (const auto deadline = std::chrono::steady_clock::now() + 2s;; std::this_thread::sleep_for(20ms)) {
    const bool was_empty = std::filesystem::file_size(file, failed) == 0 || failed;
    auto session = std::make_unique<Session>();
    const auto attached = session->attach(file, mode);
    if (attached) return session;
    // Another process creates a file before it locks it and writes its header.
    const bool may_pass = attached.error().kind == core::ErrorKind::unavailable || was_empty;
    if (!may_pass || std::chrono::steady_clock::now() > deadline) return attached.error();
  }
}

Result<void> Session::attach(const std::string& path, Mode mode) {
  const std::lock_guard lock(open_files().mutex);
  auto& file = open_files().by_path[path];
  if (!file.database) {
    FLEXI_TRY(file.database, open_instance(path, mode));
    file.mode = mode;
  }
  if (mode == Mode::write && (file.has_writer || file.mode == Mode::read))
    return core::unavailable("the database is locked by another source or destination of this process");
  ++file.sessions;
  file.has_writer |= mode == Mode::write;
  path_ = path;
  mode_ = mode;
  if (mode == Mode::write) turn_ = ++file.writers;
  return connect(file.database.get());
}

Result<void> Session::connect(duck::Database* database) {
  duck::Connection* connection = nullptr;
  if (duck::connect(database, &connection)) return core::unavailable("DuckDB refuses a connection");
  connection_.reset(connection);
  return execute("SET TimeZone = 'UTC'");
}

Session::~Session() {
  if (path_.empty()) return;
  (void)finish_background();  // its transaction ends with the connection
  connection_.reset();
  const std::lock_guard lock(open_files().mutex);
  auto& file = open_files().by_path[path_];
  if (mode_ == Mode::write) file.has_writer = false;
  --file.sessions;
  const bool is_last = file.sessions == 0 && file.holds == 0;
  if (Session side; is_limited_ && !is_last && side.connect(file.database.get()))
    (void)side.execute("RESET memory_limit");
  close_if_unused(path_);
  // Closing has left the log if its checkpoint needed more than the limit.
  std::error_code unknown;
  if (is_limited_ && is_last && std::filesystem::exists(path_ + ".wal", unknown)) (void)open_instance(path_, mode_);
}

Result<void> Session::checkpoint_above(std::uintmax_t log_bytes) {
  constexpr unsigned kMaxThreads = 4;
  std::error_code missing;
  if (std::filesystem::file_size(path_ + ".wal", missing) < log_bytes || missing) return core::ok();
  // The setting concerns all sessions, so none may begin meanwhile.
  const std::lock_guard lock(open_files().mutex);
  if (open_files().by_path[path_].sessions > 1) return core::ok();
  const auto threads = std::clamp(std::thread::hardware_concurrency(), 1U, kMaxThreads) + 1;  // this one waits
  // Until the file is closed: merging row groups that are not full would compress most rows twice.
  auto done = execute("SET max_vacuum_tasks = 0; SET threads = " + std::to_string(threads));
  if (done) done = run_checkpoint(connection());
  FLEXI_TRY(execute("SET threads = 1"));
  FLEXI_TRY(done);
  constexpr std::int64_t kMaxWrittenBytes = 8 << 20;
  return halve_cache_above(kMaxWrittenBytes);
}

Result<void> Session::begin_load() {
  std::unique_lock lock(open_files().mutex);
  is_limited_ = !open_files().unlimited.contains(path_);
  lock.unlock();
  return update_limit();
}

Result<void> Session::update_limit() {
  if (!is_limited_) return core::ok();
  FLEXI_TRY(const auto pinned, query(MemoryLimit::kSelectPinnedBytes));
  const auto bytes = load_.limit_bytes(std::strtoull(pinned.at(0).at(0).c_str(), nullptr, 10));
  return execute("SET memory_limit = '" + std::to_string(bytes) + "B'");
}

Result<void> Session::count_appended(const MemoryLimit::Batch& batch) {
  return load_.count(batch) ? update_limit() : core::ok();
}

Result<void> Session::begin_update() {
  constexpr std::size_t kMaxStagedBytes = 64 << 20;
  return load_.appended_bytes() > kMaxStagedBytes ? execute("RESET memory_limit") : update_limit();
}

core::Error Session::explain(core::Error error) const {
  if (!is_limited_ || !is_out_of_memory(error)) return error;
  const std::lock_guard lock(open_files().mutex);
  open_files().unlimited.insert(path_);
  return core::with_code(tables::kWriteAgain, std::move(error));
}

/// DuckDB's own estimate of a transaction leaves out the lengths of its texts.
Result<void> Session::end_load() {
  constexpr std::size_t kMinBytes = 16 << 20;
  FLEXI_TRY(update_limit());
  if (load_.appended_bytes() < kMinBytes) return core::ok();
  return execute("SET checkpoint_threshold = '1B'; SET auto_checkpoint_skip_wal_threshold = 0");
}

Result<Session::Memory> Session::memory() {
  FLEXI_TRY(const auto sums, query("SELECT sum(memory_usage_bytes) AS total, sum(memory_usage_bytes) FILTER "
                                   "(tag IN ('BASE_TABLE', 'OVERFLOW_STRINGS')) AS cached FROM duckdb_memory()"));
  return Memory{.total_bytes = std::atoll(sums.at(0).at(0).c_str()), .cached_bytes = std::atoll(sums[0].at(1).c_str())};
}

/// DuckDB keeps the blocks that it has used until its memory limit is reached. A permanent limit would fail wide tables
/// and large values, so it is lowered only for a moment, while no query is running.
Result<void> Session::halve_cache_above(std::int64_t bytes) {
  FLEXI_TRY(const auto used, memory());
  if (used.cached_bytes < bytes) return core::ok();
  // It fails if a scan needs more, after it has dropped the rest.
  (void)execute("SET memory_limit = '" + std::to_string(used.total_bytes - used.cached_bytes / 2) + "B'");
  return execute("RESET memory_limit");
}

Result<void> Session::trim_cache() {
  constexpr std::int64_t kMaxCachedBytes = 32 << 20;
  const std::lock_guard lock(open_files().mutex);
  const auto& file = open_files().by_path[path_];
  if (file.sessions > 1 || file.mode != Mode::read) return core::ok();
  Session side;  // a further statement would end this session's result
  FLEXI_TRY(side.connect(file.database.get()));
  return side.halve_cache_above(kMaxCachedBytes);
}

Result<void> Session::run_in_background(std::function<Result<void>(duck::Connection*)> work) {
  FLEXI_TRY(finish_background());
  return background_.start(std::bind_front(std::move(work), connection()));
}

Result<void> Session::finish_background() {
  auto finished = background_.finish();
  if (!finished) return explain(std::move(finished).error());
  return core::ok();
}

Result<duck::Owned<duck::Rows>> Session::run(const std::string& sql) {
  FLEXI_TRY(finish_background());
  duck::Owned<duck::Rows> rows(new duck::Rows{});
  if (duck::query(connection(), sql.c_str(), rows.get())) return explain(error_of(duck::result_error(rows.get())));
  return rows;
}

Result<void> Session::execute(const std::string& sql) {
  FLEXI_TRY(run(sql));
  return core::ok();
}

Result<std::uint64_t> Session::change(const std::string& sql) {
  FLEXI_TRY(const auto rows, run(sql));
  return duck::rows_changed(rows.get());
}

bool Session::can_prepare(const std::string& sql) {
  duck::Statement* statement = nullptr;
  const bool has_failed = duck::prepare(connection(), sql.c_str(), &statement);
  duck::destroy_prepare(&statement);
  return !has_failed;
}

Result<Session::Texts> Session::query(const std::string& select) {
  FLEXI_TRY(const auto result, run("SELECT COLUMNS(*)::VARCHAR FROM (" + select + ")"));
  const rows::DataType text;
  parquet::VectorReader reader(text);
  Texts rows;
  while (const duck::Owned<duck::Chunk> chunk{duck::fetch_chunk(*result)}) {
    const auto first = rows.size();
    rows.resize(first + duck::data_chunk_get_size(chunk.get()));
    for (duck::Index column = 0; column < duck::column_count(result.get()); ++column) {
      reader.attach(duck::data_chunk_get_vector(chunk.get(), column));
      for (duck::Index row = 0; first + row < rows.size(); ++row)
        rows[first + row].emplace_back(reader.is_null(row) ? "" : reader.text(row));
    }
  }
  return rows;
}

Result<Session::Stream> Session::begin_stream(const std::string& select) {
  // By default, DuckDB prepares more rows than the processor's cache holds.
  FLEXI_TRY(execute("SET streaming_buffer_size = '256KiB'"));
  duck::Statement* statement = nullptr;
  const bool has_failed = duck::prepare(connection(), select.c_str(), &statement);
  Stream stream{duck::Owned<duck::Statement>(statement), duck::Owned<duck::Rows>(new duck::Rows{})};
  if (has_failed) return error_of(duck::prepare_error(statement));
  if (duck::execute_prepared_streaming(statement, stream.rows.get()))
    return explain(error_of(duck::result_error(stream.rows.get())));
  return stream;
}

Result<duck::Owned<duck::Chunk>> Session::fetch(const Stream& stream) {
  duck::Owned<duck::Chunk> chunk(duck::fetch_chunk(*stream.rows));
  if (const char* message = chunk ? nullptr : duck::result_error(stream.rows.get())) return explain(error_of(message));
  return chunk;
}

Result<void> Session::stream(const std::string& select, const ChunkHandler& handle) {
  constexpr std::chrono::milliseconds kTrimInterval{100};
  // A sort or an aggregate can take long before its first row.
  const runtime::BlockedCall call({}, [this] { interrupt_query(connection()); });
  FLEXI_TRY(const auto stream, begin_stream(select));
  for (auto trimmed_at = std::chrono::steady_clock::now();;) {
    FLEXI_TRY(const auto chunk, fetch(stream));
    if (!chunk || !handle(chunk.get())) return core::ok();
    if (std::chrono::steady_clock::now() < trimmed_at + kTrimInterval) continue;
    FLEXI_TRY(trim_cache());
    trimmed_at = std::chrono::steady_clock::now();
  }
}

}  // namespace flexi::connectors::duckdb
