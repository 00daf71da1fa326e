// SPDX-License-Identifier: Apache-2.0
#include "drivers/postgres/plain_connection.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "drivers/postgres/errors.hpp"

namespace flexi::drivers::postgres {

namespace asio = boost::asio;
using namespace asio::experimental::awaitable_operators;
using Clock = std::chrono::steady_clock;

namespace {

/// One address to try.
struct Target {
  Conninfo::Host host;
  std::string session;  ///< target_session_attrs; empty: any
};

enum class Waited { ready, late, cancelled };

/// Until the socket is readable (or writable, where that is wanted).
core::awaitable<Waited> wait_for(asio::any_io_executor executor, int socket, asio::posix::descriptor_base::wait_type type, Clock::time_point until) {
  if (socket < 0) co_return Waited::ready;  // libpq will say what is wrong
  // The socket is libpq's, and may be another at the next turn: it is only lent.
  asio::posix::stream_descriptor descriptor(executor);
  boost::system::error_code ec, late;
  descriptor.assign(socket, ec);
  if (ec) co_return Waited::ready;
  asio::steady_timer timer(executor, until);
  auto first = co_await (descriptor.async_wait(type, asio::redirect_error(asio::use_awaitable, ec)) ||
                         timer.async_wait(asio::redirect_error(asio::use_awaitable, late)));
  descriptor.release();
  if (first.index() == 1) co_return late ? Waited::cancelled : Waited::late;
  co_return ec == asio::error::operation_aborted ? Waited::cancelled : Waited::ready;
}

core::awaitable<std::vector<Target>> targets_of(asio::any_io_executor executor, Conninfo info) {
  std::vector<Conninfo::Host> found;
  for (auto& host : info.hosts) {
    if (!host.wants_resolving()) {
      found.push_back(host);
      continue;
    }
    asio::ip::tcp::resolver resolver(executor);
    boost::system::error_code ec;
    auto results = co_await resolver.async_resolve(host.name, "", asio::redirect_error(asio::use_awaitable, ec));
    if (ec) continue;
    for (auto& each : results) found.push_back({host.name, each.endpoint().address().to_string(), host.port});
  }
  auto session = info.session;
  std::vector<Target> targets;
  // libpq goes through its list of hosts twice for that one; ours has a single host each time.
  if (session == "prefer-standby") {
    for (auto& host : found) targets.push_back({host, "standby"});
    session = "any";
  }
  for (auto& host : found) targets.push_back({host, session});
  co_return targets;
}

ConnectionPtr begin(Conninfo::Values values, const Target& target) {
  auto set = [&](const char* key, const std::string& value) {
    if (value.empty()) values.erase(key);
    else values[key] = value;
  };
  set("host", target.host.name);
  set("hostaddr", target.host.address);
  set("port", target.host.port);
  set("target_session_attrs", target.session);
  return start(std::move(values));
}

std::string cut_at_location(std::string words) {
  // " LOCATION:  function, file.c:line"
  for (auto at = words.find(" LOCATION:"); at != words.npos; at = words.find(" LOCATION:")) {
    const auto comma = words.find(", ", at);
    words.erase(at, comma == words.npos ? words.npos : words.find(' ', comma + 2) - at);
  }
  return words;
}

ConnectFailure failure_of(const PGconn* connection, const std::string& unshown) {
  const auto words = words_of(connection);
  const auto state = sqlstate_in(words);
  // They name host and database, too.
  return {.error = to_error(state, unshown.empty() ? words : unshown), .refused_login = is_refused_login(state)};
}

}  // namespace

ConnectionPtr start(Conninfo::Values values) {
  values["client_encoding"] = "UTF8";
  values.try_emplace("fallback_application_name", "flexiconnect");
  // Looking for a Kerberos ticket may block, and nobody asked for one.
  values.try_emplace("gssencmode", "disable");
  values.try_emplace("keepalives_idle", "15");
  values.try_emplace("keepalives_interval", "5");
  values.try_emplace("keepalives_count", "3");
  std::vector<const char*> keys, texts;
  for (auto& [key, value] : values) keys.push_back(key.c_str()), texts.push_back(value.c_str());
  keys.push_back(nullptr), texts.push_back(nullptr);
  ConnectionPtr connection(PQconnectStartParams(keys.data(), texts.data(), 0));
  if (!connection) return connection;
  // Only so is the SQLSTATE of a refusal known: libpq 15 gives nothing but words.
  PQsetErrorVerbosity(connection.get(), PQERRORS_VERBOSE);
  PQsetNoticeProcessor(connection.get(), [](void*, const char*) {}, nullptr);
  return connection;
}

std::string words_of(const PGconn* connection) {
  std::string words = PQerrorMessage(connection);
  while (!words.empty() && words.back() == '\n') words.pop_back();
  for (auto& c : words)
    if (c == '\n' || c == '\t') c = ' ';
  return cut_at_location(std::move(words));
}

std::string sqlstate_of(const PGresult* result) {
  const char* state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  return state ? state : "";
}

core::Error error_of(const PGresult* result) {
  const char* words = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  std::string all = words ? words : PQresultErrorMessage(result);
  if (const char* rule = PQresultErrorField(result, PG_DIAG_CONSTRAINT_NAME)) all += std::string(" (") + rule + ")";
  return to_error(sqlstate_of(result), all);
}

core::awaitable<PlainConnection::Opened> PlainConnection::open(asio::any_io_executor executor, PostgresOptions options, Without primary) {
  auto info = Conninfo::parse(options.dsn);
  if (!info) co_return ConnectFailure{info.error()};
  const auto where = info.value().where();
  const auto unshown = info.value().unshown;
  const bool any_will_do = !info.value().session.empty();
  ConnectFailure last{to_error("", "no host of " + where + " can be resolved")};
  std::unique_ptr<PlainConnection> stopgap;
  for (auto& target : co_await targets_of(executor, info.value())) {
    auto begun = begin(info.value().values, target);
    if (!begun) co_return ConnectFailure{core::internal("internal error", "out of memory")};
    auto opened = co_await connect(executor, options, std::move(begun), unshown.empty() ? where + " (" + target.host.address + ")" : where, unshown);
    if (auto* failure = std::get_if<ConnectFailure>(&opened)) {
      last = std::move(*failure);
      // As libpq: the other hosts would refuse the login, too.
      if (last.refused_login || last.error.kind == core::ErrorKind::cancelled) co_return last;
      continue;
    }
    auto& connection = std::get<0>(opened);
    if (any_will_do || !connection->read_only_) co_return std::move(opened);
    if (!stopgap) stopgap = std::move(connection);
  }
  if (!stopgap) co_return last;
  if (primary == Without::fail) co_return ConnectFailure{.error = to_error("25006", "no host of " + where + " takes writes"), .no_primary = true};
  stopgap->stopgap_ = true;
  co_return Opened(std::move(stopgap));
}

core::awaitable<PlainConnection::Opened> PlainConnection::connect(asio::any_io_executor executor, PostgresOptions options, ConnectionPtr connection,
                                                                  std::string where, std::string unshown) {
  const auto until = Clock::now() + options.connect_timeout;
  auto state = PQstatus(connection.get()) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (state == PGRES_POLLING_READING || state == PGRES_POLLING_WRITING) {
    const auto type = state == PGRES_POLLING_READING ? asio::posix::descriptor_base::wait_read : asio::posix::descriptor_base::wait_write;
    const auto waited = co_await wait_for(executor, PQsocket(connection.get()), type, until);
    if (waited == Waited::cancelled) co_return ConnectFailure{core::cancelled("stopping")};
    if (waited == Waited::late)
      co_return ConnectFailure{to_error("", where + " did not answer within " + std::to_string(options.connect_timeout.count()) + " ms")};
    state = PQconnectPoll(connection.get());
  }
  if (state != PGRES_POLLING_OK) co_return failure_of(connection.get(), unshown);
  PQsetErrorVerbosity(connection.get(), PQERRORS_DEFAULT);
  PQsetnonblocking(connection.get(), 1);
  auto opened = std::make_unique<PlainConnection>(executor, std::move(connection));
  if (auto set = co_await opened->set_up(options); !set) co_return ConnectFailure{set.error()};
  co_return Opened(std::move(opened));
}

core::awaitable<core::Result<void>> PlainConnection::set_up(PostgresOptions options) {
  auto told = co_await ask("SELECT pg_backend_pid(), current_setting('transaction_read_only')::boolean", {}, options.connect_timeout);
  if (!told) co_return told.error();
  // A pooler gives each of its clients a key of its own to cancel by: the process named in it is not the one that answers.
  pooled_ = told.value().integer(0, 0) != PQbackendPID(connection_.get());
  read_only_ = told.value().integer(0, 1) != 0;
  const auto reported = [this](const char* setting) -> std::string_view {
    const char* value = PQparameterStatus(connection_.get(), setting);
    return value ? value : "";
  };
  // These two the server reports, and a pooler keeps them apart for each client. Any other would stay with the server's process, for whoever is next.
  std::string settings;
  if (reported("TimeZone") != "UTC") settings += "SET timezone = 'UTC';";
  if (!reported("DateStyle").starts_with("ISO")) settings += "SET datestyle = 'ISO';";
  if (!pooled_) settings += "SET statement_timeout = " + std::to_string(options.statement_timeout.count());
  if (!settings.empty())
    if (auto set = co_await run(settings, options.connect_timeout); !set) co_return set.error();
  // A backend whose client has gone ends, rather than wait for a lock on. Unknown before version 14.
  if (!pooled_ && PQserverVersion(connection_.get()) >= 140000)
    (void)co_await run("SET client_connection_check_interval = 1000", options.connect_timeout);
  co_return core::ok();
}

core::awaitable<core::Result<Rows>> PlainConnection::run(std::string sql, std::chrono::milliseconds timeout) {
  if (!PQsendQuery(connection_.get(), sql.c_str())) co_return to_error("08006", words_of(connection_.get()));
  co_return co_await answer(timeout);
}

core::awaitable<core::Result<Rows>> PlainConnection::ask(std::string sql, std::vector<Value> values, std::chrono::milliseconds timeout) {
  std::vector<const char*> texts;
  std::vector<int> lengths, formats;
  for (auto& value : values) {
    texts.push_back(value.null ? nullptr : value.bytes.c_str());
    lengths.push_back(static_cast<int>(value.bytes.size()));
    formats.push_back(value.binary);
  }
  if (!PQsendQueryParams(connection_.get(), sql.c_str(), static_cast<int>(values.size()), nullptr, texts.data(), lengths.data(), formats.data(), 1))
    co_return to_error("08006", words_of(connection_.get()));
  co_return co_await answer(timeout);
}

core::awaitable<core::Result<Rows>> PlainConnection::answer(std::chrono::milliseconds timeout) {
  const auto until = timeout == kForever ? Clock::time_point::max() : Clock::now() + timeout;
  core::Result<Rows> result = Rows();
  for (;;) {
    const int unsent = PQflush(connection_.get());
    if (unsent < 0) co_return to_error("08006", words_of(connection_.get()));
    if (unsent > 0 || PQisBusy(connection_.get())) {
      const auto type = unsent > 0 ? asio::posix::descriptor_base::wait_write : asio::posix::descriptor_base::wait_read;
      const auto waited = co_await wait_for(executor_, PQsocket(connection_.get()), type, until);
      if (waited == Waited::cancelled) co_return core::cancelled("stopping");
      if (waited == Waited::late) co_return to_error("08006", "no answer within " + std::to_string(timeout.count()) + " ms");
      if (unsent == 0 && !PQconsumeInput(connection_.get())) co_return to_error("08006", words_of(connection_.get()));
      continue;
    }
    auto* answered = PQgetResult(connection_.get());
    if (!answered) co_return result;
    const auto status = PQresultStatus(answered);
    Rows rows(answered);
    if (!result) continue;
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK || status == PGRES_EMPTY_QUERY) result = std::move(rows);
    else result = error_of(answered);
  }
}

}  // namespace flexi::drivers::postgres
