// SPDX-License-Identifier: Apache-2.0
#include "drivers/postgres/blocking_connection.hpp"

#include <poll.h>

#include "drivers/postgres/errors.hpp"
#include "drivers/postgres/plain_connection.hpp"

namespace flexi::drivers::postgres {

using core::Result;
using std::chrono::milliseconds;

struct BlockingConnection::Impl {
  ConnectionPtr connection;
  bool broken = false;

  /// @return false: the time has passed
  bool wait_until(std::chrono::steady_clock::time_point until, short events) const {
    const auto left = std::chrono::ceil<milliseconds>(until - std::chrono::steady_clock::now()).count();
    pollfd ready{.fd = PQsocket(connection.get()), .events = events, .revents = 0};
    return left > 0 && ::poll(&ready, 1, static_cast<int>(left)) != 0;
  }
};

BlockingConnection::BlockingConnection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
BlockingConnection::~BlockingConnection() = default;

Result<std::unique_ptr<BlockingConnection>> BlockingConnection::open(std::map<std::string, std::string> keywords, milliseconds patience, std::string& state) {
  auto impl = std::make_unique<Impl>();
  impl->connection = start(std::move(keywords));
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
    return to_error(state, words);
  }
  PQsetErrorVerbosity(connection, PQERRORS_DEFAULT);
  PQsetnonblocking(connection, 1);
  return std::unique_ptr<BlockingConnection>(new BlockingConnection(std::move(impl)));
}

core::Error BlockingConnection::lost(const std::string& words) {
  impl_->broken = true;
  state_.clear();
  auto error = to_error("08006", words);
  error.sent = core::Sent::maybe;
  return error;
}

bool BlockingConnection::is_broken() const { return impl_->broken || PQstatus(impl_->connection.get()) != CONNECTION_OK; }

Result<Rows> BlockingConnection::ask(const std::string& sql, const std::vector<Value>& values, milliseconds patience) {
  auto* connection = impl_->connection.get();
  const auto until = std::chrono::steady_clock::now() + patience;
  std::vector<const char*> texts;
  std::vector<int> lengths, formats;
  for (auto& value : values) {
    texts.push_back(value.null ? nullptr : value.bytes.c_str());
    lengths.push_back(static_cast<int>(value.bytes.size()));
    formats.push_back(value.binary);
  }
  if (!PQsendQueryParams(connection, sql.c_str(), static_cast<int>(values.size()), nullptr, texts.data(), lengths.data(), formats.data(), 1))
    return lost(words_of(connection));
  Result<Rows> answer = Rows();
  for (;;) {
    const int unsent = PQflush(connection);
    if (unsent < 0) return lost(words_of(connection));
    if (unsent > 0 || PQisBusy(connection)) {
      if (!impl_->wait_until(until, static_cast<short>(unsent > 0 ? POLLIN | POLLOUT : POLLIN)))
        return lost("no answer within " + std::to_string(patience.count()) + " ms");
      if (!PQconsumeInput(connection)) return lost(words_of(connection));
      continue;
    }
    auto* result = PQgetResult(connection);
    if (!result) break;
    Rows rows(result);
    const auto status = PQresultStatus(result);
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) {
      if (answer) answer = std::move(rows);
    } else {
      state_ = sqlstate_of(result);
      answer = error_of(result);
    }
  }
  if (!answer && is_broken()) return lost(answer.error().detail);
  return answer;
}

Result<bool> BlockingConnection::wait_for_notice(milliseconds patience) {
  auto* connection = impl_->connection.get();
  const auto until = std::chrono::steady_clock::now() + patience;
  for (;;) {
    bool told = false;
    for (auto* notice = PQnotifies(connection); notice; notice = PQnotifies(connection)) {
      PQfreemem(notice);
      told = true;
    }
    if (told || !impl_->wait_until(until, POLLIN)) return told;
    if (!PQconsumeInput(connection)) return lost(words_of(connection));
  }
}

std::string quoted_name(std::string_view name) {
  std::string text = "\"";
  for (char c : name) text.append(c == '"' ? 2 : 1, c);
  return text + '"';
}

}  // namespace flexi::drivers::postgres
