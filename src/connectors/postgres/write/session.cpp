// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/session.hpp"

#include <algorithm>
#include <utility>

#include "connectors/postgres/write/statements.hpp"
#include "drivers/changes/postgres/binary_cells.hpp"
#include "drivers/endpoint/shared_by_key.hpp"
#include "runtime/text/byte_search.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::size_t kMaxStatementRows = 32'768;
/// Each COPY has a cost of its own, so a table that has taken that many rows this quickly gets longer ones.
constexpr std::chrono::milliseconds kQuickCopyTime{150};
constexpr std::size_t kQuickCopyFactor = 6;
constexpr std::chrono::minutes kScannedRowTimeout{10};

/// In COPY's text format.
void append_copy_field(runtime::ByteBuffer& out, std::string_view text) {
  if (!runtime::has_byte(text, [](auto bytes) { return (bytes == '\\') | (bytes <= '\r'); })) {
    out.append(text);
    return;
  }
  for (const char c : text) {
    if (c == '\\' || c == '\t' || c == '\n' || c == '\r') out.push_back('\\');
    out.push_back(c == '\t' ? 't' : c == '\n' ? 'n' : c == '\r' ? 'r' : c);
  }
}

}  // namespace

WriteSession::WriteSession(const TableAddress& address, std::function<bool()> interrupted)
    : address_(address), guard_(drivers::shared_by_key<StallGuard>(login_key(address))),
      shared_(address, std::move(interrupted)) {}

void WriteSession::begin_bulk() {
  is_bulk_ = true;
  connection_->set_bulk(true);
}

Result<bool> WriteSession::connect() {
  is_bulk_ = false;
  auto borrowed = shared_.borrow(connection_);
  if (!borrowed) guard_->close();
  return borrowed;
}

void WriteSession::release() {
  pooled_guard_.close();
  guard_->close_if_ended();
  shared_.give_back(std::move(connection_));
}

void WriteSession::disconnect() {
  clear();
  pooled_guard_.close();
  shared_.discard(std::move(connection_));
}

void WriteSession::clear() {
  statements_.clear();
  handlers_.clear();
  chunk_.clear();
  copy_ = {};
  on_scanned_ = nullptr;
  load_ = unanswered_bytes_ = 0;
}

void WriteSession::begin(std::string_view settings) {
  failure_ = {};
  transaction_bytes_ = 0;
  queue("BEGIN ISOLATION LEVEL READ COMMITTED");
  queue(std::string("SELECT ").append(kDurableCommit).append(settings));
}

Result<void> WriteSession::guard_session() {
  FLEXI_TRY(const bool is_pooled, connection_->is_pooled(kStatementTimeout));
  if (!is_pooled) guard_->watch_session(address_, connection_->backend_pid());
  return core::ok();
}

Result<void> WriteSession::guard_transaction() {
  FLEXI_TRY(const bool is_pooled, connection_->is_pooled(kStatementTimeout));
  if (!is_pooled) return guard_session();
  FLEXI_TRY(const auto session, ask({.sql = "SELECT pg_backend_pid()"}));
  pooled_guard_.watch_pooled_transaction(address_, session.integer(0, 0));
  return core::ok();
}

void WriteSession::count_bytes(std::size_t bytes) {
  constexpr std::size_t kGuardedBytes = 256 << 10;  // less is sent in an instant
  const bool was_small = transaction_bytes_ < kGuardedBytes;
  transaction_bytes_ += bytes;
  if (was_small && transaction_bytes_ >= kGuardedBytes) (void)guard_session();
}

Result<void> WriteSession::commit() {
  FLEXI_TRY(send());
  // The server would answer the COMMIT of such a transaction with a rollback, and no error.
  if (connection_->has_failed_transaction()) return core::unavailable("a statement of the transaction has failed");
  FLEXI_TRY(connection_->run("COMMIT", kStatementTimeout));
  return core::ok();
}

Result<void> WriteSession::roll_back() {
  if (copy_.owner && !connection_->is_broken()) (void)connection_->end_copy(kStatementTimeout);
  clear();
  if (connection_->is_broken()) return core::unavailable("the connection to the database was lost");
  if (!connection_->is_in_transaction()) return core::ok();
  FLEXI_TRY(connection_->run("ROLLBACK", kStatementTimeout));
  return core::ok();
}

void WriteSession::queue(pg::BoundStatement statement, Handlers handlers) {
  statements_.push_back(std::move(statement));
  handlers_.push_back(std::move(handlers));
}

void WriteSession::queue(std::string sql) { queue({.sql = std::move(sql)}, {}); }

Result<void> WriteSession::queue_rows(pg::BoundStatement statement, std::size_t rows, Handlers handlers) {
  constexpr std::size_t kRowsPerStatement = 16;  // what planning one costs
  for (const auto& value : statement.values) unanswered_bytes_ += value.bytes.size();
  queue(std::move(statement), std::move(handlers));
  load_ += rows + kRowsPerStatement;
  return load_ < row_limit_ && !has_sent_enough() ? core::ok() : send();
}

Result<void> WriteSession::send() {
  FLEXI_TRY(exchange(kStatementTimeout));
  return core::ok();
}

Result<pg::Rows> WriteSession::ask(pg::BoundStatement statement, OnError on_error) {
  queue(std::move(statement), {.on_error = std::move(on_error)});
  FLEXI_TRY(auto answers, exchange(kStatementTimeout));
  return std::move(answers.back());
}

Result<pg::Rows> WriteSession::run(const std::string& sql, std::chrono::milliseconds timeout) {
  const auto is_text = [](const pg::BoundStatement& statement) { return statement.values.empty(); };
  const auto is_unset = [](const Handlers& handlers) { return !handlers.on_error && !handlers.on_done; };
  std::string text;
  // The caller must know whether a failure is that of the commit.
  if (sql != "COMMIT" && std::ranges::all_of(statements_, is_text) && std::ranges::all_of(handlers_, is_unset)) {
    for (const auto& statement : std::exchange(statements_, {})) text += statement.sql + "; ";
    handlers_.clear();
  }
  FLEXI_TRY(send());
  return connection_->run(text + sql, timeout);
}

Result<std::vector<pg::Rows>> WriteSession::ask_all(std::vector<pg::BoundStatement> statements,
                                                    const OnError& on_error) {
  constexpr std::chrono::milliseconds kTimePerQuery{20};
  const auto count = std::ssize(statements);
  for (auto& statement : statements) queue(std::move(statement), {.on_error = on_error});
  FLEXI_TRY(auto answers, exchange(kStatementTimeout + count * kTimePerQuery));
  answers.erase(answers.begin(), answers.end() - count);
  return answers;
}

Result<std::vector<pg::Rows>> WriteSession::exchange(std::chrono::milliseconds timeout) {
  const auto statements = std::exchange(statements_, {});
  const auto handlers = std::exchange(handlers_, {});
  FLEXI_TRY(advance_scan(SIZE_MAX));
  FLEXI_TRY(end_copy());
  unanswered_bytes_ = 0;
  if (statements.empty()) return std::vector<pg::Rows>();
  for (const auto& statement : statements)
    for (const auto& value : statement.values) count_bytes(value.bytes.size());
  const auto start = Clock::now();
  auto answers = connection_->ask_all(statements, timeout);
  adapt_limit(std::exchange(load_, 0), Clock::now() - start);
  if (!answers) {
    const auto failed = std::min(connection_->answered_statements(), handlers.size() - 1);
    return fail(std::move(answers).error(), handlers[failed].on_error);
  }
  for (std::size_t i = 0; i < handlers.size(); ++i) {
    if (!handlers[i].on_done) continue;
    FLEXI_TRY(handlers[i].on_done(static_cast<std::size_t>(answers.value()[i].touched()), statements[i]));
  }
  return answers;
}

Result<void> WriteSession::begin_copy(const void* owner, const std::string& sql, Handlers handlers) {
  FLEXI_TRY(send());
  if (auto begun = connection_->run(sql, kStatementTimeout); !begun)
    return fail(std::move(begun).error(), handlers.on_error);
  copy_ = {.owner = owner, .handlers = std::move(handlers), .start = Clock::now(), .sql = sql};
  copy_.row_limit = sql == quick_copy_ ? kQuickCopyFactor * row_limit_ : row_limit_;
  return core::ok();
}

Result<void> WriteSession::copy_row(const Row& row) {
  for (const auto& cell : row.cells) {
    if (cell) append_copy_field(chunk_, *cell);
    else chunk_.append("\\N");
    chunk_.push_back('\t');
  }
  chunk_.back() = '\n';
  return end_row();
}

Result<void> WriteSession::begin_binary_copy(const void* owner, const std::string& sql, Handlers handlers) {
  FLEXI_TRY(begin_copy(owner, sql + " (FORMAT binary)", std::move(handlers)));
  chunk_.append(drivers::changes::kBinaryCopyHeader);
  copy_.trailer = drivers::changes::kBinaryCopyTrailer;
  return core::ok();
}

Result<void> WriteSession::copy_encoded_row(std::string_view row) {
  chunk_.append(row);
  return end_row();
}

Result<void> WriteSession::end_row() {
  constexpr std::size_t kChunkBytes = 32 << 10;  // the server inserts one chunk while the next is encoded
  ++copy_.rows;
  ++load_;
  return chunk_.size() < kChunkBytes ? core::ok() : send_chunk();
}

Result<void> WriteSession::send_chunk() {
  count_bytes(chunk_.size());
  unanswered_bytes_ += chunk_.size();
  auto sent = connection_->write_stream(chunk_.view(), kStatementTimeout);
  chunk_.clear();
  if (sent) return sent;
  return fail(std::move(sent).error(), {});
}

Result<void> WriteSession::end_copy() {
  if (!copy_.owner) return core::ok();
  chunk_.append(copy_.trailer);
  FLEXI_TRY(send_chunk());
  const auto copy = std::exchange(copy_, {});
  auto stored = connection_->end_copy(kStatementTimeout);
  load_ -= copy.rows;
  const auto time = Clock::now() - copy.start;
  if (time > kQuickCopyTime) quick_copy_.clear();
  else if (copy.rows >= kMaxStatementRows) quick_copy_ = copy.sql;
  adapt_limit(copy.rows, time);

  if (!stored) return fail(std::move(stored).error(), copy.handlers.on_error);
  if (!copy.handlers.on_done) return core::ok();
  return copy.handlers.on_done(copy.rows - std::min(copy.rows, stored.value()), {});
}

Result<void> WriteSession::begin_scan(const std::string& sql, std::function<void(std::string_view)> on_row) {
  FLEXI_TRY(run(sql, kScannedRowTimeout));
  on_scanned_ = std::move(on_row);
  return core::ok();
}

Result<void> WriteSession::advance_scan(std::size_t rows) {
  for (; rows > 0 && is_scanning(); --rows) {
    FLEXI_TRY(const auto row, connection_->read_copy_row(kScannedRowTimeout));
    if (row.empty()) on_scanned_ = nullptr;
    else on_scanned_(row);
  }
  return core::ok();
}

core::Error WriteSession::fail(core::Error error, const OnError& on_error) {
  failure_ = {.sqlstate = connection_->state(), .fields = connection_->error_fields()};
  error.code = tables::kUnknownRow;
  if (on_error && !connection_->is_broken()) return on_error(std::move(error));
  if (!core::is_transient(error.kind)) error.kind = core::ErrorKind::unavailable;
  if (failure_.sqlstate == "42501") error.kind = core::ErrorKind::permission_denied;
  return error;
}

/// Statements that are sent together share one timeout, so slow triggers get fewer rows.
void WriteSession::adapt_limit(std::size_t load, Clock::duration time) {
  constexpr std::size_t kMinRows = 16;
  const auto seconds = std::chrono::duration<double>(time).count();
  if (load == 0 || (load < row_limit_ && seconds < 1)) return;
  const auto affordable = static_cast<double>(load) / std::max(seconds, 0.1);
  row_limit_ = std::clamp(static_cast<std::size_t>(affordable), kMinRows, kMaxStatementRows);
}

}  // namespace flexi::connectors::postgres
