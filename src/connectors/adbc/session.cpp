// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/session.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "connectors/adbc/arrow_json.hpp"
#include "connectors/adbc/driver.hpp"
#include "runtime/async/background_job.hpp"
#include "runtime/async/wait_observer.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/values/numbers.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

constexpr const char* kAutocommit = "adbc.connection.autocommit";
/// The code of an error that may pass: another process creates a DuckDB file before it locks it and writes its header.
constexpr std::string_view kNoFileHeader = "no-file-header";

/// Drivers often give no SQLSTATE, and one status for an outage and for a mistake.
bool may_pass(Status status, std::string_view sqlstate, const std::string& message) {
  constexpr std::string_view kOutageClasses[] = {"08", "40", "53", "57"};
  // The last two are all that chDB 26.11 and 26.12 say if another process has its folder open.
  constexpr std::string_view kOutages[] = {"database is locked",     "could not set lock",    "cannot lock file",
                                           "connection refused",     "closed the connection", "connection reset",
                                           "share one storage path", "chdb_connect failed"};
  constexpr std::string_view kMistakes[] = {"authentication", "password",       "login failed",   "does not exist",
                                            "pg_hba.conf",    "unable to open", "not a database", "invalid",
                                            "missing",        "db::exception",  "chdb_"};
  const auto is_said = [text = runtime::in_lower_case(message)](auto words) { return text.contains(words); };
  if (!sqlstate.empty() && !sqlstate.starts_with("HY"))
    return std::ranges::count(kOutageClasses, sqlstate.substr(0, 2)) > 0;
  if (std::ranges::any_of(kOutages, is_said)) return true;
  return (status == Status::io || status == Status::timeout) && std::ranges::none_of(kMistakes, is_said);
}

Session::VisitBatch collect_texts(std::vector<Session::Texts>& texts) {
  return [&texts](const ArrowField& result, const ArrowArray& batch) -> Result<bool> {
    runtime::JsonMembers parser;
    const auto name_of = [](const ArrowField& field) { return field.type.name; };
    auto writer = rows::RowWriter::of(result.children, name_of, rows::RowEncoding::json);
    for (std::int64_t i = 0; i < batch.length; ++i) {
      writer.begin_row();
      ArrowJson json(writer);
      for (std::size_t column = 0; column < result.children.size(); ++column)
        json.add(result.children[column], *batch.children[column], batch.offset + i);
      if (!parser.parse(writer.end_row())) return core::invalid_argument("the driver's answer cannot be read");
      auto& row = texts.emplace_back();
      for (const auto& value : parser.members())
        row.emplace_back(value.kind == runtime::JsonMember::Kind::null ? "" : value.text);
    }
    return true;
  };
}

/// It waits a second first, so that a stopping run can still drop its staging table.
std::jthread cancel_when_stopping(const Driver& driver, Handle& statement) {
  const auto* observer = runtime::WaitObserver::current();
  if (!observer || !driver.statement_cancel) return {};
  return std::jthread([&driver, &statement, observer](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any ended;
    while (!ended.wait_for(lock, stop, std::chrono::seconds(1), [&stop] { return stop.stop_requested(); })) {
      Owned<DriverError> ignored;
      if (observer->is_stopping()) driver.statement_cancel(&statement, &ignored);
    }
  });
}

const Vendor& vendor_of_driver(const Address& address) {
  return vendor_named(address.driver.substr(address.driver.rfind('/') + 1));
}

/// Options precede the connection, so only the driver's name can tell the vendor.
Address with_safe_defaults(Address address) {
  const auto& defaults = vendor_of_driver(address).safe_defaults;
  address.database_options.insert(defaults.begin(), defaults.end());
  return address;
}

}  // namespace

template <class Function, class... Arguments>
Result<void> Session::call(Function function, Handle& handle, Arguments... arguments) {
  if (!function) return core::invalid_argument("the driver lacks a part of ADBC that is needed here");
  Owned<DriverError> error;
  const auto status = function(&handle, arguments..., &error);
  if (status == Status::ok) return core::ok();
  return error_of(status, error.message, &error);
}

template <class Function, class... Arguments>
Result<bool> Session::call_optional(Function function, Handle& handle, Arguments... arguments) {
  Owned<DriverError> error;
  const auto status = function ? function(&handle, arguments..., &error) : Status::not_implemented;
  if (status == Status::ok || status == Status::not_implemented) return status == Status::ok;
  return error_of(status, error.message, &error);
}

core::Error Session::error_of(Status status, const char* message, const DriverError* details) const {
  constexpr std::size_t kMaxMessageBytes = 1'000;
  const auto* observer = runtime::WaitObserver::current();
  if (observer && observer->is_stopping()) return core::cancelled("the run was interrupted");
  const std::string said = message ? message : "the driver has failed without a reason";
  auto text = address_.without_secrets(said).substr(0, kMaxMessageBytes);
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  const auto sqlstate = details && details->sqlstate[0] ? std::string_view(details->sqlstate, 5) : "";
  if (vendor_ && !vendor_->has_server) status = Status::unknown;
  auto error = may_pass(status, sqlstate, said) ? core::unavailable(text) : core::invalid_argument(text);
  if (said.contains("not a valid DuckDB")) error.code = kNoFileHeader;
  return error;
}

core::Error Session::error_of(ArrowStream& stream, int number) const {
  auto status = number == EIO ? Status::io : Status::unknown;
  const auto* details = driver_.error_from_stream ? driver_.error_from_stream(&stream, &status) : nullptr;
  return error_of(status, details && details->message ? details->message : stream.get_last_error(&stream), details);
}

Result<std::unique_ptr<Session>> Session::open(const Address& address) {
  using namespace std::chrono_literals;
  for (const auto deadline = std::chrono::steady_clock::now() + 2s;; std::this_thread::sleep_for(50ms)) {
    FLEXI_TRY(const auto driver, load_driver(address.driver, address.entrypoint));
    std::unique_ptr<Session> session(new Session(with_safe_defaults(address), driver));
    const auto connected = session->connect();
    if (!connected && connected.error().code == kNoFileHeader && std::chrono::steady_clock::now() < deadline) continue;
    FLEXI_TRY(connected);
    FLEXI_TRY(session->identify());
    FLEXI_TRY(session->configure());
    return session;
  }
}

Session::~Session() {
  if (connection_.owner) (void)call(driver_.connection_release, connection_);
  if (database_.owner) (void)call(driver_.database_release, database_);
  Owned<DriverError> ignored;
  if (driver_.release) driver_.release(&driver_, &ignored);
}

Result<void> Session::connect() {
  FLEXI_TRY(call(driver_.database_new, database_));
  for (const auto& [name, value] : address_.database_options) {
    FLEXI_TRY(call(driver_.database_set_option, database_, name.c_str(), value.c_str()));
  }
  FLEXI_TRY(call(driver_.database_init, database_));
  FLEXI_TRY(call(driver_.connection_new, connection_));
  return call(driver_.connection_init, connection_, &database_);
}

Result<void> Session::identify() {
  constexpr std::uint32_t kVendorName = 0;
  std::vector<Texts> info;
  Owned<ArrowStream> stream;
  FLEXI_TRY(const bool has_info,
            call_optional(driver_.connection_get_info, connection_, &kVendorName, std::size_t{1}, &stream));
  FLEXI_TRY(has_info ? drain(stream, collect_texts(info)) : core::ok());
  vendor_ = info.empty() ? &vendor_of_driver(address_) : &vendor_named(info.front().back());
  return core::ok();
}

Result<void> Session::configure() {
  for (const auto& [name, value] : vendor_->safe_defaults)
    if (!address_.database_options.contains(name))
      return core::invalid_argument("this driver may change values: add " + name + "=" + value + " to the address");
  for (const auto statement : vendor_->setup) {
    FLEXI_TRY(execute(std::string(statement)));
  }
  catalog_ = connection_option("adbc.connection.catalog");
  schema_ = vendor_->stored_name(address_.schema);
  if (!schema_.empty() && vendor_->create_schema.empty()) return core::invalid_argument("this database has no schemas");
  if (!schema_.empty()) return core::ok();
  return with_settings([this]() -> Result<void> {
    schema_ = connection_option("adbc.connection.db_schema");
    return core::ok();
  });
}

std::string Session::connection_option(const char* name) {
  std::array<char, 2'048> value{};
  auto size = value.size() - 1;
  return call(driver_.connection_get_option, connection_, name, value.data(), &size) ? value.data() : "";
}

Result<void> Session::end_transaction(decltype(Driver::connection_commit) commit_or_rollback) {
  FLEXI_TRY(call(commit_or_rollback, connection_));
  FLEXI_TRY(call(driver_.connection_set_option, connection_, kAutocommit, "true"));
  transaction_ = Transaction::none;
  return core::ok();
}

Result<void> Session::in_transaction(const Work& work) {
  FLEXI_TRY(transaction_ == Transaction::abandoned ? end_transaction(driver_.connection_rollback) : core::ok());
  FLEXI_TRY(call(driver_.connection_set_option, connection_, kAutocommit, "false"));
  transaction_ = Transaction::active;
  has_unread_rows_ = false;
  auto done = vendor_->transaction_setup.empty() ? core::ok() : execute(std::string(vendor_->transaction_setup));
  if (done) done = work();
  transaction_ = Transaction::abandoned;
  // To end the transaction, the driver would first download those rows. Closing the session does not.
  if (has_unread_rows_) return done;
  if (done) return end_transaction(driver_.connection_commit);
  (void)end_transaction(driver_.connection_rollback);
  return done;
}

Result<void> Session::with_settings(const Work& work) {
  return vendor_->transaction_setup.empty() || transaction_ == Transaction::active ? work() : in_transaction(work);
}

Result<void> Session::with_statement(const std::function<Result<void>(Handle&)>& use) {
  return with_settings([&]() -> Result<void> {
    Handle statement{.driver = &driver_};
    FLEXI_TRY(call(driver_.statement_new, connection_, &statement));
    auto watcher = cancel_when_stopping(driver_, statement);
    auto outcome = use(statement);
    watcher = {};
    (void)call(driver_.statement_release, statement);
    return outcome;
  });
}

Result<void> Session::drain(ArrowStream& stream, const VisitBatch& visit, std::int64_t announced_rows) {
  constexpr std::int64_t kLongResultRows = 4'096;
  if (!stream.release) return core::invalid_argument("the statement has no result");
  has_unread_rows_ = true;
  Owned<ArrowSchema> schema;
  if (const int failure = stream.get_schema(&stream, &schema)) return error_of(stream, failure);
  const auto result = ArrowField::of(schema);
  FLEXI_TRY(bool continues, visit(result, {}));
  std::int64_t rows = 0;
  std::unique_ptr<Owned<ArrowArray>> next;
  int failure = 0;
  const auto fetch = [&]() -> Result<void> {
    next = std::make_unique<Owned<ArrowArray>>();
    failure = stream.get_next(&stream, next.get());
    return core::ok();
  };
  runtime::BackgroundJob read_ahead;
  for (bool is_ahead = false; continues;) {
    FLEXI_TRY(is_ahead ? read_ahead.finish() : fetch());
    if (failure != 0) return error_of(stream, failure);
    const auto batch = std::exchange(next, nullptr);
    if (!batch->release) break;
    rows += batch->length;
    // A server prepares its next rows anyway.
    is_ahead = vendor_ && !vendor_->has_server && rows >= kLongResultRows;
    FLEXI_TRY(is_ahead ? read_ahead.start(fetch) : core::ok());
    FLEXI_TRY(continues, visit(result, *batch));
  }
  has_unread_rows_ = !continues;
  if (continues && rows < announced_rows)
    return core::unavailable("the driver has returned only " + std::to_string(rows) + " of " +
                             std::to_string(announced_rows) + " rows");
  return core::ok();
}

Result<void> Session::execute(const std::string& sql) {
  return with_statement([&](Handle& statement) -> Result<void> {
    std::int64_t affected = 0;
    FLEXI_TRY(call(driver_.statement_set_sql_query, statement, sql.c_str()));
    return call(driver_.statement_execute_query, statement, nullptr, &affected);
  });
}

Result<void> Session::execute_together(const Texts& statements) {
  if (statements.size() == 1) return execute(statements.front());
  return in_transaction([&]() -> Result<void> {
    for (const auto& statement : statements) {
      FLEXI_TRY(execute(statement));
    }
    return core::ok();
  });
}

Result<void> Session::read(const std::string& sql, const VisitBatch& visit) {
  return with_statement([&](Handle& statement) -> Result<void> {
    Owned<ArrowStream> stream;
    for (const auto& [name, value] : vendor_->read_options)
      (void)call(driver_.statement_set_option, statement, name, value);
    FLEXI_TRY(call(driver_.statement_set_sql_query, statement, sql.c_str()));
    std::int64_t rows = 0;
    FLEXI_TRY(call(driver_.statement_execute_query, statement, &stream, vendor_->announces_rows ? &rows : nullptr));
    return drain(stream, visit, rows);
  });
}

Result<std::vector<Session::Texts>> Session::select(const std::string& sql) {
  std::vector<Texts> rows;
  FLEXI_TRY(read(sql, collect_texts(rows)));
  return rows;
}

Result<std::int64_t> Session::count(const std::string& from) {
  FLEXI_TRY(const auto rows, select("SELECT " + std::string(vendor_->count) + " AS n FROM " + from));
  if (const auto number = runtime::parse_int64(rows.empty() ? "" : rows.front().at(0))) return *number;
  return core::invalid_argument("the driver has returned no count");
}

Result<void> Session::ingest(const TableName& table, ArrowStream& rows) {
  if (!vendor_->before_load.empty()) (void)execute(std::string(vendor_->before_load));
  return with_statement([&](Handle& statement) -> Result<void> {
    const auto set = [&](const char* name, const std::string& value) {
      return value.empty() ? core::ok() : call(driver_.statement_set_option, statement, name, value.c_str());
    };
    FLEXI_TRY(set("adbc.ingest.target_table", table.table));
    FLEXI_TRY(set("adbc.ingest.target_db_schema", table.schema));
    FLEXI_TRY(set("adbc.ingest.mode", "adbc.ingest.mode.append"));
    FLEXI_TRY(call(driver_.statement_bind_stream, statement, &rows));
    std::int64_t affected = 0;
    return call(driver_.statement_execute_query, statement, nullptr, &affected);
  });
}

Result<std::vector<Session::Texts>> Session::objects(Depth depth, const TableName& like) {
  const auto pattern = [](const std::string& name) {
    return name.empty() || name.find_first_of("\\['") != name.npos ? nullptr : name.c_str();
  };
  std::vector<Texts> catalogs;
  const auto list = [&]() -> Result<void> {
    Owned<ArrowStream> stream;
    FLEXI_TRY(const bool can_list, call_optional(driver_.connection_get_objects, connection_, depth, pattern(catalog_),
                                                 pattern(like.schema), pattern(like.table), nullptr, nullptr, &stream));
    if (can_list) return drain(stream, collect_texts(catalogs));
    return core::invalid_argument("this driver cannot list tables, so it can only read a --query. To load its "
                                  "database, sync into Parquet files and import those");
  };
  FLEXI_TRY(with_settings(list));
  std::erase_if(catalogs, [this](const Texts& each) { return !catalog_.empty() && each.front() != catalog_; });
  return catalogs;
}

}  // namespace flexi::connectors::adbc
