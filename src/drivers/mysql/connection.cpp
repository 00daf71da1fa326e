// SPDX-License-Identifier: Apache-2.0
#include "drivers/mysql/connection.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "drivers/mysql/libmariadb.hpp"
#include "drivers/mysql/side_session.hpp"
#include "runtime/async/side_requests.hpp"
#include "runtime/async/slow_call.hpp"

namespace flexi::drivers::mysql {

using core::Result;
using std::chrono::milliseconds;

namespace {

/// A slow destination can hold up the binary log for any time, hence the time-outs. Unlike MariaDB, MySQL does not
/// notice that the client of a statement that waits for a lock was killed, hence lock_wait_timeout.
constexpr std::string_view kSessionSettings =
    "SET NAMES utf8mb4, time_zone = '+00:00', autocommit = 1, completion_type = 0, sql_safe_updates = 0, "
    "sql_auto_is_null = 0, sql_notes = 1, sql_select_limit = 18446744073709551615, net_write_timeout = 2147483, "
    "lock_wait_timeout = CAST(least(@@lock_wait_timeout, 60) AS UNSIGNED), "
    "wait_timeout = 2147483, sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION'";

/// Peeks at the server's greeting: a header of 4 bytes, the protocol, the version and a NUL, 13 further bytes, and the
/// capabilities.
bool greets_without_tls(int socket) {
  constexpr char kProtocol = 10;
  char buffer[512];
  const std::string_view greeting(buffer,
                                  static_cast<std::size_t>(std::max<ssize_t>(::recv(socket, buffer, sizeof buffer,
                                                                                    MSG_PEEK | MSG_DONTWAIT),
                                                                             0)));
  const auto version_end = greeting.find('\0', 5);
  if (version_end == greeting.npos || greeting[4] != kProtocol || version_end + 15 >= greeting.size()) return false;
  return (static_cast<unsigned char>(greeting[version_end + 15]) << 8 & CLIENT_SSL) == 0;
}

/// Limits the waits of the library calls in its scope. The library's callback has no context argument.
class WaitLimit {
 public:
  /// @param make_check as for runtime::SlowCall; empty: the calls await no statement
  /// @param ask as for runtime::SilenceLimit; empty: it is no bulk transfer
  WaitLimit(milliseconds timeout, const std::function<bool()>& interrupted,
            std::function<runtime::LockCheck()> make_check = {}, std::function<runtime::ServerActivity()> ask = {})
      : timeout_(timeout), interrupted_(interrupted), make_check_(std::move(make_check)), ask_(std::move(ask)),
        outer_(std::exchange(current, this)) {}
  WaitLimit(const WaitLimit&) = delete;
  ~WaitLimit() { current = outer_; }

  /// Extends the wait for the TCP connection until the server has greeted.
  /// @param accepts false ends the attempt
  void inspect_greeting(std::function<bool(int socket)> accepts) { accepts_greeting_ = std::move(accepts); }
  void renew() {
    deadline_.reset();
    if (!has_expired_) call_.reset();
  }
  bool has_expired() const { return has_expired_; }
  std::string lock() const { return call_ ? call_->lock() : std::string(); }

  /// @return 1: try again; 0: give up
  static int wait(my_socket socket, my_bool is_read, int /*timeout*/) {
    constexpr int kSliceMs = 100;
    while (current && current->may_wait()) {
      if (current->accepts_greeting_ && !is_read) {
        pollfd greeted{.fd = socket, .events = POLLIN, .revents = 0};
        if (::poll(&greeted, 1, kSliceMs) <= 0) continue;
        if (greeted.revents & POLLERR) return 1;  // the library tries the host's next address
        if (!current->accepts_greeting_(socket)) return 0;
        current->accepts_greeting_ = nullptr;
        return 1;
      }
      // A blocked TLS write may be reported as a read, so a "read" also ends when a full socket drains, and after each
      // slice.
      pollfd watched{.fd = socket, .events = POLLOUT, .revents = 0};
      if (is_read) watched.events = ::poll(&watched, 1, 0) > 0 ? POLLIN : POLLIN | POLLOUT;
      const bool has_moved = ::poll(&watched, 1, kSliceMs) > 0;
      if (has_moved) current->deadline_.reset();
      if (has_moved || is_read) return 1;
    }
    return 0;
  }

 private:
  bool may_wait() {
    const auto now = std::chrono::steady_clock::now();
    if (!deadline_ && ask_) silence_.emplace(timeout_, ask_, now);
    if (!deadline_) deadline_ = now + timeout_;
    if (!call_ && make_check_) call_.emplace(make_check_);
    const bool is_late = silence_ ? silence_->has_expired(now) : now > *deadline_;
    has_expired_ = is_late || (interrupted_ && interrupted_()) || (call_ && !call_->poll());
    return !has_expired_;
  }

  static inline thread_local WaitLimit* current = nullptr;
  milliseconds timeout_;
  const std::function<bool()>& interrupted_;
  std::function<runtime::LockCheck()> make_check_;
  std::function<runtime::ServerActivity()> ask_;
  std::optional<runtime::SlowCall> call_;
  std::optional<runtime::SilenceLimit> silence_;
  WaitLimit* outer_;
  std::function<bool(int)> accepts_greeting_;
  std::optional<std::chrono::steady_clock::time_point> deadline_;
  bool has_expired_ = false;
};

/// Connector/C 3.3 checks the certificate's chain whenever it has a CA file. Other versions may do so only together
/// with the host's name. The system's authorities sign for anybody, so they prove nothing without it.
bool verifies_host(const Login& login) {
  if (login.sslmode != "verify-ca") return login.sslmode == "verify-full";
  return login.sslrootcert.empty() || mysql_get_client_version() / 100 != 303;
}

core::ErrorKind kind_of(unsigned number, std::string_view state) {
  using core::ErrorKind;
  switch (number) {
    case ER_DBACCESS_DENIED_ERROR:
    case ER_TABLEACCESS_DENIED_ERROR:
    case ER_COLUMNACCESS_DENIED_ERROR:
    case ER_SPECIFIC_ACCESS_DENIED_ERROR:
    case ER_HOST_NOT_PRIVILEGED: return ErrorKind::permission_denied;
    case ER_PLUGIN_IS_NOT_LOADED: return ErrorKind::unauthenticated;
    case ER_BAD_DB_ERROR:
    case ER_NO_SUCH_TABLE: return ErrorKind::not_found;
    case ER_PARSE_ERROR:
    case ER_DUP_FIELDNAME:
    case ER_BAD_FIELD_ERROR: return ErrorKind::invalid_argument;
    default: return state == "28000" ? ErrorKind::unauthenticated : ErrorKind::unavailable;
  }
}

std::string type_of(const MYSQL_FIELD& field) {
  constexpr unsigned kBinaryCharset = 63;
  const std::string sign = field.flags & UNSIGNED_FLAG ? " unsigned" : "";
  const auto fraction = "(" + std::to_string(std::min(field.decimals, 6U)) + ")";
  switch (field.type) {
    case MYSQL_TYPE_TINY:
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG: return "int" + sign;
    case MYSQL_TYPE_LONGLONG: return "bigint" + sign;
    case MYSQL_TYPE_YEAR: return "year";
    case MYSQL_TYPE_NEWDECIMAL: return "decimal(65," + std::to_string(field.decimals) + ")";
    case MYSQL_TYPE_FLOAT: return "float";
    case MYSQL_TYPE_DOUBLE: return "double";
    case MYSQL_TYPE_BIT: return "bit(" + std::to_string(field.length) + ")";
    case MYSQL_TYPE_DATE: return "date";
    case MYSQL_TYPE_TIME: return "time" + fraction;
    case MYSQL_TYPE_DATETIME: return "datetime" + fraction;
    case MYSQL_TYPE_TIMESTAMP: return "timestamp" + fraction;
    case MYSQL_TYPE_JSON: return "json";
    default: break;
  }
  MARIADB_CONST_STRING format{};
  if (mariadb_field_attr(&format, &field, MARIADB_FIELD_ATTR_FORMAT_NAME) == 0 &&
      std::string_view(format.str, format.length) == "json")
    return "json";
  return field.charsetnr == kBinaryCharset && field.type != MYSQL_TYPE_NULL ? "longblob" : "longtext";
}

std::vector<ResultColumn> result_columns(std::span<const MYSQL_FIELD> fields) {
  std::vector<ResultColumn> columns;
  for (const auto& field : fields)
    columns.push_back({.name = field.name, .type = type_of(field), .collation_id = field.charsetnr});
  return columns;
}

Connection::RowHandler collect_into(Rows& rows) {
  return [&rows](std::span<const Cell> cells) {
    auto& row = rows.emplace_back();
    for (const auto& cell : cells) row.emplace_back(cell.value_or(""));
    return true;
  };
}

}  // namespace

bool is_installed() { return libmariadb.is_there(); }

struct Connection::Impl {
  using Statement = std::unique_ptr<MYSQL_STMT, my_bool (*)(MYSQL_STMT*)>;

  std::function<bool()> interrupted;
  Statement prepared{nullptr, mysql_stmt_close};  ///< outlives the handle, so that closing it sends nothing
  std::unique_ptr<MYSQL, void (*)(MYSQL*)> handle{nullptr, mysql_close};
  unsigned error_number = 0;
  std::string sql_state, server_message;
  bool is_broken = false, takes_batches = false, is_bulk = false, checks_locks = true;
  Login login;
  SessionId session_id;
  /// A statement has been sent, and its answer not read in full. A commit does not count: it may be waiting for a
  /// replica, and killing it would make its rows visible although no replica has them.
  bool has_running_statement = false;

  WaitLimit statement_limit(milliseconds timeout) const {
    std::function<runtime::ServerActivity()> ask;
    if (is_bulk) ask = [this] { return find_activity(login, session_id); };
    if (session_id.id.empty() || !checks_locks) return {timeout, interrupted, {}, ask};
    return {timeout, interrupted, [this] { return std::bind_front(find_awaited_lock, login, session_id); }, ask};
  }

  void kill_running_statement() {
    if (!std::exchange(has_running_statement, false) || session_id.id.empty()) return;
    runtime::start_side_request(runtime::SideRequest::cancel, std::bind_front(kill_session, login, session_id));
  }

  core::Error failure(const WaitLimit& limit) {
    return failure(limit, mysql_errno(handle.get()), mysql_sqlstate(handle.get()), mysql_error(handle.get()));
  }

  core::Error failure(const WaitLimit& limit, unsigned number, const char* state, const char* message) {
    error_number = number;
    sql_state = state;
    server_message = message;
    is_broken |= limit.has_expired() || number == 0 || (number >= CR_MIN_ERROR && number <= CR_MAX_ERROR) ||
                 sql_state.starts_with("08");
    auto error = core::unavailable(limit.has_expired() ? "the server did not answer in time"
                                   : number == 0       ? "the connection was closed"
                                                       : message);
    if (is_broken) error.sent = core::Sent::maybe;
    else error.kind = kind_of(number, sql_state);
    // MySQL answers an unknown user as if it had a plugin, which it picks at random.
    if (number == ER_PLUGIN_IS_NOT_LOADED)
      error.message += ": either the user does not exist, or its password must be set with caching_sha2_password";
    if (limit.has_expired()) kill_running_statement();
    has_running_statement = false;
    auto lock = limit.lock();
    // InnoDB shows its locks only to privileged users.
    if (lock.empty() && number == ER_LOCK_WAIT_TIMEOUT) lock = runtime::lock_wait_text("a table or its rows", {});
    if (!lock.empty() && (limit.has_expired() || number == ER_LOCK_WAIT_TIMEOUT)) error.message += ": " + lock;
    return error;
  }

  Result<Statement> prepare(const WaitLimit& limit, std::string_view sql) {
    Statement owner(mysql_stmt_init(handle.get()), mysql_stmt_close);
    auto* statement = owner.get();
    if (!statement) return failure(limit);
    has_running_statement = true;
    if (mysql_stmt_prepare(statement, sql.data(), sql.size()) != 0)
      return failure(limit, mysql_stmt_errno(statement), mysql_stmt_sqlstate(statement), mysql_stmt_error(statement));
    has_running_statement = false;
    return owner;
  }

  /// Of the statement whose result has begun.
  Result<void> read_rows(WaitLimit& limit, const RowHandler& on_row, std::vector<ResultColumn>* columns = nullptr) {
    auto* session = handle.get();
    std::vector<Cell> cells(mysql_field_count(session));
    if (cells.empty()) return core::ok();
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> result(mysql_use_result(session), mysql_free_result);
    if (!result) return failure(limit);
    if (columns) *columns = result_columns({mysql_fetch_fields(result.get()), cells.size()});
    while (const auto* row = mysql_fetch_row(result.get())) {
      const auto* lengths = mysql_fetch_lengths(result.get());
      for (std::size_t i = 0; i < cells.size(); ++i)
        cells[i] = row[i] ? Cell(std::in_place, row[i], lengths[i]) : std::nullopt;
      if (on_row && !on_row(cells)) {
        ::shutdown(mysql_get_socket(session), SHUT_RDWR);  // freeing the result would otherwise read the rest of it
        is_broken = true;
        kill_running_statement();
        return core::ok();
      }
      limit.renew();
    }
    if (mysql_errno(session) != 0 || limit.has_expired()) return failure(limit);
    return core::ok();
  }

  Result<void> connect() {
    auto ready = connect_with(login.sslmode != "disable");
    if (!ready && login.sslmode == "prefer" && error_number == CR_SSL_CONNECTION_ERROR) return connect_with(false);
    return ready;
  }

  Result<void> connect_with(bool uses_tls) {
    handle.reset(mysql_init(nullptr));
    if (!handle) return core::unavailable("libmariadb could not be initialised");
    is_broken = false;
    const auto set = [this](mysql_option option, const void* value) { mysql_options(handle.get(), option, value); };
    const unsigned protocol = MYSQL_PROTOCOL_TCP, connect_seconds = 3, sends_local_files = 0;
    const my_bool enforces = uses_tls ? 1 : 0, verifies = verifies_host(login) ? 1 : 0;
    set(MYSQL_OPT_PROTOCOL, &protocol);
    set(MYSQL_OPT_CONNECT_TIMEOUT, &connect_seconds);
    set(MYSQL_OPT_LOCAL_INFILE, &sends_local_files);
    set(MYSQL_SET_CHARSET_NAME, "utf8mb4");
    set(MARIADB_OPT_IO_WAIT, reinterpret_cast<const void*>(&WaitLimit::wait));
    set(MYSQL_OPT_SSL_ENFORCE, &enforces);
    set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    if (uses_tls && !login.sslrootcert.empty()) set(MYSQL_OPT_SSL_CA, login.sslrootcert.c_str());
    if (uses_tls && !login.sslcert.empty()) set(MYSQL_OPT_SSL_CERT, login.sslcert.c_str());
    if (uses_tls && !login.sslkey.empty()) set(MYSQL_OPT_SSL_KEY, login.sslkey.c_str());
    WaitLimit limit(kTimeout, interrupted);
    // If TLS is requested and not offered, the library continues without it, but caching_sha2_password logs in as if it
    // had it.
    const bool requires_tls = uses_tls && (login.sslmode != "prefer" || !login.sslcert.empty());
    bool lacks_tls = false;
    limit.inspect_greeting([&](int socket) {
      lacks_tls = greets_without_tls(socket);
      if (lacks_tls && !requires_tls) handle->options.use_ssl = 0;
      return !lacks_tls || !requires_tls;
    });
    const bool is_connected =
        mysql_real_connect(handle.get(), login.host.c_str(), login.user.c_str(), login.password.c_str(),
                           login.database.c_str(), login.port, nullptr, 0) != nullptr;
    if (requires_tls && (is_connected ? !mysql_get_ssl_cipher(handle.get()) : lacks_tls))
      return core::unavailable("the server offers no TLS: enable it there, or remove the address's ssl options");
    if (!is_connected) return failure(limit);
    // Otherwise a TLS read blocks without calling WaitLimit::wait().
    const int socket = mysql_get_socket(handle.get());
    ::fcntl(socket, F_SETFL, ::fcntl(socket, F_GETFL) | O_NONBLOCK);
    return core::ok();
  }
};

Connection::Connection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Connection::~Connection() { impl_->kill_running_statement(); }

Result<std::unique_ptr<Connection>> Connection::open(const Login& login, std::function<bool()> interrupted) {
  auto impl = std::make_unique<Impl>();
  impl->interrupted = std::move(interrupted);
  impl->login = login;
  auto ready = impl->connect();
  std::unique_ptr<Connection> connection(new Connection(std::move(impl)));
  if (ready) ready = connection->execute(kSessionSettings);
  // The binary log has a generated invisible key even if the catalog hides it.
  if (ready && !connection->is_mariadb() && connection->server_version() >= 80030)
    (void)connection->execute("SET show_gipk_in_create_table_and_information_schema = ON");
  if (ready) ready = connection->identify_session();
  if (ready) return connection;
  ready.error().sent = core::Sent::no;
  return std::move(ready).error();
}

Result<std::unique_ptr<Connection>> Connection::open_unwatched(const Login& login) {
  auto impl = std::make_unique<Impl>();
  impl->login = login;
  auto ready = impl->connect();
  if (ready) return std::unique_ptr<Connection>(new Connection(std::move(impl)));
  constexpr unsigned kLimitsOnConnections[] = {ER_CON_COUNT_ERROR, ER_TOO_MANY_USER_CONNECTIONS, ER_USER_LIMIT_REACHED};
  if (std::ranges::count(kLimitsOnConnections, impl->error_number) > 0)
    ready.error().kind = core::ErrorKind::overloaded;
  return std::move(ready).error();
}

Result<void> Connection::identify_session() {
  const auto rows = query(kSelectSessionId);
  if (!rows && is_broken()) return rows.error();
  // A proxy that shares sessions greets with an id of its own.
  if (rows && !rows.value().empty() && rows.value()[0].at(0) == std::to_string(impl_->handle->thread_id))
    impl_->session_id = {.id = rows.value()[0].at(0), .server = rows.value()[0].at(1)};
  return core::ok();
}

Result<void> Connection::send(std::string_view sql, milliseconds timeout) {
  if (impl_->is_broken) return core::unavailable("the connection was closed");
  auto limit = impl_->statement_limit(timeout);
  impl_->has_running_statement = sql != "COMMIT";
  if (mysql_send_query(impl_->handle.get(), sql.data(), sql.size()) != 0) return impl_->failure(limit);
  return core::ok();
}

Result<void> Connection::receive(milliseconds timeout, const RowHandler& handle) {
  auto* session = impl_->handle.get();
  auto limit = impl_->statement_limit(timeout);
  if (mysql_read_query_result(session) != 0) return impl_->failure(limit);
  FLEXI_TRY(impl_->read_rows(limit, handle));
  impl_->has_running_statement = false;
  return core::ok();
}

Result<void> Connection::allow_batches() {
  const WaitLimit limit(kTimeout, impl_->interrupted);
  impl_->takes_batches = mysql_set_server_option(impl_->handle.get(), MYSQL_OPTION_MULTI_STATEMENTS_ON) == 0;
  if (impl_->takes_batches) return core::ok();
  auto error = impl_->failure(limit);
  if (impl_->is_broken) return error;
  return core::ok();
}

bool Connection::takes_batches() const { return impl_->takes_batches; }

Result<void> Connection::receive_all(std::vector<Answer>& answers, milliseconds timeout) {
  auto* session = impl_->handle.get();
  auto limit = impl_->statement_limit(timeout);
  if (mysql_read_query_result(session) != 0) return impl_->failure(limit);
  for (;;) {
    Answer answer;
    FLEXI_TRY(impl_->read_rows(limit, collect_into(answer.rows), &answer.columns));
    answer.affected_rows = affected_rows();
    answer.warning_count = warning_count();
    answers.push_back(std::move(answer));
    if ((session->server_status & SERVER_MORE_RESULTS_EXIST) == 0) break;
    limit.renew();
    if (mysql_next_result(session) != 0) return impl_->failure(limit);
  }
  impl_->has_running_statement = false;
  return core::ok();
}

Result<void> Connection::query_all(std::span<const std::string> statements, std::vector<Answer>& answers) {
  const std::size_t max_bytes = takes_batches() ? 128 << 10 : 0;
  for (std::size_t next = 0; next < statements.size();) {
    auto batch = statements[next++];
    for (; next < statements.size() && batch.size() < max_bytes; ++next) batch.append(";").append(statements[next]);
    FLEXI_TRY(send(batch));
    FLEXI_TRY(receive_all(answers));
  }
  return core::ok();
}

Result<void> Connection::stream(std::string_view sql, const RowHandler& handle, milliseconds idle_timeout) {
  FLEXI_TRY(send(sql, idle_timeout));
  return receive(idle_timeout, handle);
}

Result<void> Connection::execute(std::string_view sql, milliseconds timeout) { return stream(sql, {}, timeout); }

Result<void> Connection::set_stall_timeout(milliseconds timeout) {
  const auto seconds = std::to_string(std::chrono::ceil<std::chrono::seconds>(timeout).count());
  return execute("SET net_write_timeout = " + seconds + ", wait_timeout = " + seconds);
}

void Connection::set_bulk(bool is_bulk) { impl_->is_bulk = is_bulk; }
void Connection::disable_lock_checks() { impl_->checks_locks = false; }
bool Connection::is_bulk() const { return impl_->is_bulk; }

Result<Rows> Connection::query(std::string_view sql, milliseconds timeout) {
  Rows rows;
  FLEXI_TRY(stream(sql, collect_into(rows), timeout));
  return rows;
}

Result<std::vector<ResultColumn>> Connection::columns_of(std::string_view sql) {
  auto limit = impl_->statement_limit(kTimeout);
  FLEXI_TRY(const auto statement, impl_->prepare(limit, sql));
  return result_columns({mariadb_stmt_fetch_fields(statement.get()), mysql_stmt_field_count(statement.get())});
}

bool Connection::offers_bulk_execution() const {
  unsigned long capabilities = 0;
  mariadb_get_info(impl_->handle.get(), MARIADB_CONNECTION_EXTENDED_SERVER_CAPABILITIES, &capabilities);
  return is_mariadb() && (capabilities & (MARIADB_CLIENT_STMT_BULK_OPERATIONS >> 32)) != 0;
}

Result<std::uint32_t> Connection::prepare(std::string_view sql) {
  auto limit = impl_->statement_limit(kTimeout);
  FLEXI_TRY(impl_->prepared, impl_->prepare(limit, sql));
  return static_cast<std::uint32_t>(impl_->prepared->stmt_id);
}

Result<void> Connection::send_command(std::uint8_t command, std::string_view payload) {
  auto* session = impl_->handle.get();
  auto limit = impl_->statement_limit(kTimeout);
  impl_->has_running_statement = true;
  if (session->methods->db_command(session, static_cast<enum_server_command>(command), payload.data(), payload.size(),
                                   1, nullptr) != 0)
    return impl_->failure(limit);
  return core::ok();
}

Result<std::string_view> Connection::read_packet(milliseconds timeout) {
  WaitLimit limit(timeout, impl_->interrupted);
  impl_->has_running_statement = false;  // the binary log's heartbeats tell the server that its reader has gone
  const auto size = mysql_net_read_packet(impl_->handle.get());
  if (static_cast<unsigned>(size) == packet_error) return impl_->failure(limit);
  return std::string_view(reinterpret_cast<const char*>(impl_->handle->net.read_pos), size);
}

std::uint64_t Connection::affected_rows() const { return mysql_affected_rows(impl_->handle.get()); }
unsigned Connection::warning_count() const { return mysql_warning_count(impl_->handle.get()); }
unsigned Connection::error_number() const { return impl_->error_number; }
const std::string& Connection::sql_state() const { return impl_->sql_state; }
const std::string& Connection::server_message() const { return impl_->server_message; }
bool Connection::is_broken() const { return impl_->is_broken; }
bool Connection::is_mariadb() const { return mariadb_connection(impl_->handle.get()) != 0; }
unsigned long Connection::server_version() const { return mysql_get_server_version(impl_->handle.get()); }

bool Connection::is_alive() const { return !impl_->is_broken && !has_input(); }

bool Connection::has_input() const {
  pollfd watched{.fd = mysql_get_socket(impl_->handle.get()), .events = POLLIN, .revents = 0};
  return ::poll(&watched, 1, 0) != 0;
}

}  // namespace flexi::drivers::mysql
