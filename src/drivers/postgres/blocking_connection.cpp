// SPDX-License-Identifier: Apache-2.0
#include "drivers/postgres/blocking_connection.hpp"

#include <poll.h>

#include "drivers/postgres/blocking_state.hpp"
#include "drivers/postgres/errors.hpp"

namespace flexi::drivers::postgres {

using core::Result;
using std::chrono::milliseconds;

BlockingConnection::BlockingConnection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
BlockingConnection::~BlockingConnection() { impl_->close(); }

Result<std::unique_ptr<BlockingConnection>> BlockingConnection::open(std::map<std::string, std::string> keywords,
                                                                     milliseconds patience, std::string& state,
                                                                     std::function<bool()> interrupted) {
  auto impl = std::make_unique<Impl>();
  impl->interrupted = std::move(interrupted);
  if (keywords.contains("replication")) impl->is_pooled = false;  // no pooler shares a WAL sender
  impl->keywords = keywords;
  impl->connection = postgres::start(std::move(keywords));
  auto* connection = impl->connection.get();
  if (!connection) return core::internal("internal error", "out of memory");
  const auto until = std::chrono::steady_clock::now() + patience;
  auto step = PQstatus(connection) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (step == PGRES_POLLING_READING || step == PGRES_POLLING_WRITING) {
    if (!impl->wait_until(until, step == PGRES_POLLING_READING ? POLLIN : POLLOUT))
      return to_error("", "no answer within " + std::to_string(patience.count()) + " ms");
    step = PQconnectPoll(connection);
  }
  if (step != PGRES_POLLING_OK) {
    const auto words = words_of(connection);
    state = sqlstate_in(words);
    auto error = to_error(state, words);
    if (state == "55000") error.message = "the database does not accept connections";
    if (words.contains("fe_sendauth")) state = "28P01";  // libpq has no password to send
    return error;
  }
  PQsetErrorVerbosity(connection, PQERRORS_DEFAULT);
  PQsetnonblocking(connection, 1);
  return std::unique_ptr<BlockingConnection>(new BlockingConnection(std::move(impl)));
}

core::Error BlockingConnection::lost(const std::string& words) {
  auto error = to_error("08006", impl_->connection ? words : "the connection is closed");
  impl_->close();
  state_.clear();
  error_fields_ = {};
  if (has_waited_for_lock()) error.message = "the database did not answer in time";
  impl_->name_lock(error);
  error.sent = core::Sent::maybe;
  return error;
}

bool BlockingConnection::is_broken() const { return PQstatus(impl_->connection.get()) != CONNECTION_OK; }
bool BlockingConnection::has_waited_for_lock() const { return !impl_->running.lock.empty(); }
int BlockingConnection::backend_pid() const { return PQbackendPID(impl_->connection.get()); }
int BlockingConnection::major_version() const { return PQserverVersion(impl_->connection.get()) / 10'000; }
void BlockingConnection::protect_commits() { impl_->protects_commits = true; }
void BlockingConnection::set_bulk(bool is_bulk) { impl_->is_bulk = is_bulk; }
void BlockingConnection::disable_lock_checks() { impl_->checks_locks = false; }

Result<Rows> BlockingConnection::ask(const std::string& sql, const std::vector<Value>& values, milliseconds patience) {
  if (impl_->needs_preamble()) {
    if (sql.starts_with("BEGIN")) return run(sql, patience);
    const BoundStatement statement{.sql = sql, .values = values};
    FLEXI_TRY(auto answers, ask_all({&statement, 1}, patience));
    return std::move(answers.at(0));
  }
  const auto until = std::chrono::steady_clock::now() + patience;
  FLEXI_TRY(const auto name, prepared_name(sql, values.size(), until));
  FLEXI_TRY(send(sql, name, values));
  return read_answer(until);
}

Result<std::vector<ResultColumn>> BlockingConnection::columns_of(const std::string& sql, milliseconds timeout) {
  std::vector<ResultColumn> columns;
  FLEXI_TRY(send(sql, "", {}));
  FLEXI_TRY(read_answer(std::chrono::steady_clock::now() + timeout, &columns));
  return columns;
}

Result<void> BlockingConnection::send(const std::string& sql, const std::string& name,
                                      const std::vector<Value>& values) {
  auto* connection = impl_->connection.get();
  std::vector<const char*> texts;
  std::vector<int> lengths, formats;
  for (auto& value : values) {
    texts.push_back(value.null ? nullptr : value.bytes.c_str());
    lengths.push_back(static_cast<int>(value.bytes.size()));
    formats.push_back(value.binary);
  }
  const auto count = static_cast<int>(values.size());
  impl_->note_statement(sql);
  const bool sent =
      name.empty()
          ? PQsendQueryParams(connection, sql.c_str(), count, nullptr, texts.data(), lengths.data(), formats.data(), 1)
          : PQsendQueryPrepared(connection, name.c_str(), count, texts.data(), lengths.data(), formats.data(), 1);
  if (!sent) return lost(words_of(connection));
  return core::ok();
}

Result<std::string> BlockingConnection::prepared_name(const std::string& sql, std::size_t parameters,
                                                      Deadline deadline) {
  auto* connection = impl_->connection.get();
  if (!impl_->statements) return std::string();
  if (impl_->statements->expire()) {
    if (!PQsendQuery(connection, "DEALLOCATE ALL")) return lost(words_of(connection));
    FLEXI_TRY(read_answer(deadline));
  }
  auto& entry = impl_->statements->use(sql);
  if (!entry.name.empty() || !entry.is_frequent()) return entry.name;
  auto name = impl_->statements->new_name();
  impl_->note_statement(sql);
  if (!PQsendPrepare(connection, name.c_str(), sql.c_str(), static_cast<int>(parameters), nullptr))
    return lost(words_of(connection));
  FLEXI_TRY(read_answer(deadline));
  return entry.name = std::move(name);
}

Result<void> BlockingConnection::send_text(const std::string& sql) {
  auto* connection = impl_->connection.get();
  const auto preamble = impl_->needs_preamble() ? impl_->text_preamble : std::string();
  impl_->note_statement(sql, preamble);
  if (!PQsendQuery(connection, (preamble + sql).c_str())) return lost(words_of(connection));
  return core::ok();
}

Result<Rows> BlockingConnection::run(const std::string& sql, milliseconds timeout, std::vector<ResultColumn>* columns) {
  if (!is_in_transaction()) {
    FLEXI_TRY(is_pooled(timeout));
  }
  FLEXI_TRY(send_text(sql));
  return read_answer(std::chrono::steady_clock::now() + timeout, columns);
}

Result<void> BlockingConnection::start(const std::string& sql, milliseconds timeout) {
  impl_->note_statement(sql);
  if (!PQsendQuery(impl_->connection.get(), sql.c_str())) return lost(words_of(impl_->connection.get()));
  auto deadline = std::chrono::steady_clock::now() + timeout;
  return flush(deadline);
}

Result<bool> BlockingConnection::has_ended() {
  auto* connection = impl_->connection.get();
  if (!PQconsumeInput(connection)) return lost(words_of(connection));
  if (PQisBusy(connection)) return false;
  FLEXI_TRY(read_answer(std::chrono::steady_clock::now() + std::chrono::seconds(1)));
  return true;
}

std::size_t BlockingConnection::answered_statements() const { return impl_->answered_statements; }

bool BlockingConnection::has_failed_transaction() const {
  return PQtransactionStatus(impl_->connection.get()) == PQTRANS_INERROR;
}

bool BlockingConnection::is_in_transaction() const {
  return PQtransactionStatus(impl_->connection.get()) != PQTRANS_IDLE;
}

void BlockingConnection::set_interrupted(std::function<bool()> interrupted) {
  impl_->interrupted = std::move(interrupted);
}

bool BlockingConnection::is_alive() {
  pollfd closed{.fd = PQsocket(impl_->connection.get()), .events = POLLRDHUP, .revents = 0};
  return !is_broken() && ::poll(&closed, 1, 0) == 0;
}

Result<void> BlockingConnection::receive(Deadline deadline, short events) {
  std::function<runtime::LockCheck()> make_check;
  if (impl_->checks_locks) make_check = [this] { return impl_->lock_check(); };
  runtime::SlowCall call(std::move(make_check));
  const bool is_ready =
      impl_->is_bulk ? impl_->wait_in_bulk(deadline, events, call) : impl_->wait_until(deadline, events, &call);
  if (!call.lock().empty()) impl_->running.lock = call.lock();
  if (!is_ready) return lost("no answer in time");
  if (!PQconsumeInput(impl_->connection.get())) return lost(words_of(impl_->connection.get()));
  return core::ok();
}

Result<void> BlockingConnection::flush(Deadline& deadline) {
  while (const int unsent = PQflush(impl_->connection.get())) {
    if (unsent < 0) return lost(words_of(impl_->connection.get()));
    const auto began = std::chrono::steady_clock::now();
    FLEXI_TRY(receive(deadline, POLLIN | POLLOUT));
    deadline += std::chrono::steady_clock::now() - began;
  }
  return core::ok();
}

Result<Rows> BlockingConnection::read_answer(Deadline deadline, std::vector<ResultColumn>* columns) {
  auto* connection = impl_->connection.get();
  FLEXI_TRY(flush(deadline));
  Result<Rows> answer = Rows();
  for (;;) {
    while (PQisBusy(connection)) {
      FLEXI_TRY(receive(deadline, POLLIN));
    }
    auto* result = PQgetResult(connection);
    if (!result) break;
    Rows rows(result);
    const auto status = PQresultStatus(result);
    impl_->is_synchronised = status == PGRES_PIPELINE_SYNC;
    if (status == PGRES_PIPELINE_ABORTED) continue;
    for (int i = 0; columns && i < PQnfields(result); ++i)
      columns->push_back({.name = PQfname(result, i), .type = PQftype(result, i), .modifier = PQfmod(result, i)});
    if (status == PGRES_PIPELINE_SYNC || status == PGRES_COPY_IN || status == PGRES_COPY_OUT ||
        status == PGRES_COPY_BOTH)
      break;
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) {
      if (answer) answer = std::move(rows);
    } else {
      state_ = sqlstate_of(result);
      const char* message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
      const char* constraint = PQresultErrorField(result, PG_DIAG_CONSTRAINT_NAME);
      error_fields_ = {.message = message ? message : "", .constraint = constraint ? constraint : ""};
      answer = error_of(result);
      if (state_ == "57014" || state_ == "55P03") impl_->name_lock(answer.error());  // the server's time-outs
    }
  }
  if (!answer && is_broken()) return lost(answer.error().detail);
  return answer;
}

Result<std::set<std::string>> BlockingConnection::wait_for_notice(milliseconds patience) {
  auto* connection = impl_->connection.get();
  const auto until = std::chrono::steady_clock::now() + patience;
  for (;;) {
    std::set<std::string> channels;
    for (auto* notice = PQnotifies(connection); notice; notice = PQnotifies(connection)) {
      channels.emplace(notice->relname);
      PQfreemem(notice);
    }
    if (!channels.empty() || !impl_->wait_until(until, POLLIN)) return channels;
    if (!PQconsumeInput(connection)) return lost(words_of(connection));
  }
}

std::string quoted_literal(std::string_view text) {
  std::string literal = !text.contains('\\') ? "'" : "E'";
  for (const char c : text) literal.append(c == '\'' || c == '\\' ? 2 : 1, c);
  return literal + '\'';
}

std::string quoted_name(std::string_view name) {
  std::string text = "\"";
  for (char c : name) text.append(c == '"' ? 2 : 1, c);
  return text + '"';
}

}  // namespace flexi::drivers::postgres
