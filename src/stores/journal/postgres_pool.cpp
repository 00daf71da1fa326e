// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/postgres_pool.hpp"

#include <algorithm>
#include <set>

#include "drivers/postgres/errors.hpp"

namespace flexi::stores::journal {

using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kStatementTimeout{20'000}, kIdleLifetime{10'000};
constexpr std::size_t kSlowestBytesPerMillisecond = 1000;
constexpr std::string_view kLockTimedOut = "55P03";
/// Longer than the pipeline's delay between attempts, so that a commit that keeps failing is not overruled by a trial.
constexpr milliseconds kWriteCheckInterval{2'500};
constexpr std::size_t kMinTrialBytes = 64 << 10, kMaxTrialBytes = 1 << 20;

/// A full disk or quota, an I/O error or a missing privilege.
bool is_lasting_refusal(std::string_view sqlstate) {
  return sqlstate == "53100" || sqlstate == "53000" || sqlstate.starts_with("58") || sqlstate == "42501";
}

/// Inserts a batch, and rolls it back.
std::string trial_write(std::size_t bytes) {
  return "DO $$ BEGIN INSERT INTO flexi_journal_batches VALUES (0, 0, pg_backend_pid(), '', 0, '', 0, "
         "convert_to(repeat('x', " +
         std::to_string(std::clamp(bytes, kMinTrialBytes, kMaxTrialBytes)) +
         "), 'UTF8')); RAISE 'undo'; EXCEPTION WHEN raise_exception THEN NULL; END $$";
}

std::string lock_statements(std::span<const core::RowId> flows, milliseconds stall_time) {
  auto sql = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = 500; SET LOCAL "
             "idle_in_transaction_session_timeout = " +
             std::to_string(stall_time.count()) + "; SELECT pg_advisory_xact_lock" + (flows.empty() ? "" : "_shared") +
             "(" + kLockClass + "::int, 0)";
  for (const auto flow : std::set(flows.begin(), flows.end()))
    sql += "; SELECT pg_advisory_xact_lock(" + kLockClass + "::int, " + std::to_string(flow) + ")";
  return sql + "; SET LOCAL lock_timeout = 0";
}

/// No time-out of the server covers a client that stops in the middle of a statement.
std::string terminate_stalled_holders(milliseconds stall_time) {
  return "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND "
         "wait_event_type = 'Client' AND state_change < clock_timestamp() - interval '" +
         std::to_string(stall_time.count()) +
         " ms' AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted AND classid = " +
         kLockClass + ")";
}

core::Error unsent(core::Error error) {
  error.sent = core::Sent::no;
  return error;
}

}  // namespace

ConnectionPool::ConnectionPool(pg::Conninfo info, const JournalOptions& options)
    : info_(std::move(info)), limit_(static_cast<std::size_t>(options.connections)), stall_time_(options.lease / 2) {}

core::Error ConnectionPool::explain(core::Error error, std::string_view sqlstate) const {
  if (sqlstate.starts_with("28"))
    error.message = "the database refuses the login: check the user and password in journal.url";
  else if (sqlstate == "3D000") error.message = "the database does not exist: create it, or correct journal.url";
  else if (sqlstate == "42501")
    error.message = "the role lacks a privilege: make it the owner of the database, or grant it CREATE on its schema";
  else if (pg::is_missing_object(sqlstate))
    error.message = "its tables are missing: restore them, or restart all processes to begin a new journal";
  else if (error.kind == core::ErrorKind::internal || error.kind == core::ErrorKind::conflict)
    error.message = "the database refuses a statement (SQLSTATE " + std::string(sqlstate) + ")";
  else if (sqlstate.empty() && abandoned_.waited_for_standby())
    error.message = "commits wait for a synchronous standby: start it, or remove it from synchronous_standby_names";
  error.message = "the journal in " + info_.where() + ": " + error.message;
  error.kind = core::ErrorKind::unavailable;
  error.retry_after = std::chrono::seconds(1);
  return error;
}

core::Error ConnectionPool::note_failure(core::Error error, std::string_view sqlstate, std::size_t bytes) {
  error = explain(std::move(error), sqlstate);
  if (!is_lasting_refusal(sqlstate)) return error;
  std::lock_guard lock(mutex_);
  write_failure_ = error.message;
  failed_write_bytes_ = bytes;
  next_write_check_ = Clock::now() + kWriteCheckInterval;
  return error;
}

std::string ConnectionPool::write_failure() const {
  std::lock_guard lock(mutex_);
  return write_failure_;
}

void ConnectionPool::recheck_writes() {
  std::unique_lock lock(mutex_);
  if (write_failure_.empty() || Clock::now() < next_write_check_) return;
  const auto planned = next_write_check_ = Clock::now() + kWriteCheckInterval;
  const auto sql = trial_write(failed_write_bytes_);
  lock.unlock();
  const auto written = ask_on_heartbeat_lane(sql, {});
  lock.lock();
  if (written && next_write_check_ == planned) write_failure_.clear();
}

Result<ConnectionPool::Connection> ConnectionPool::dial(Lane lane) {
  Result<std::unique_ptr<pg::BlockingConnection>> opened = nullptr;
  std::string sqlstate;
  const auto interrupted = [this, lane] { return lane == Lane::work && unreachable_; };
  for (std::size_t tried = 0, first = last_host_; tried < info_.hosts.size(); ++tried) {
    const auto index = (first + tried) % info_.hosts.size();
    const auto& host = info_.hosts[index];
    auto keywords = info_.values;
    keywords["host"] = host.name;
    keywords["hostaddr"] = host.address;
    keywords["port"] = host.port;
    keywords["target_session_attrs"] = "read-write";
    keywords.try_emplace("application_name", "flexiconnect journal");
    opened = pg::BlockingConnection::open(std::move(keywords), stall_time_, sqlstate, interrupted);
    if (opened) last_host_ = index;
    if (opened || pg::is_refused_login(sqlstate)) break;
  }
  if (!opened) return explain(opened.error(), sqlstate);
  opened.value()->protect_commits();  // AbandonedSessions ends them, and learns why they waited
  // A statement that has waited for a lock must see what its holder wrote.
  if (auto set = opened.value()->use_read_committed(stall_time_); !set)
    return explain(set.error(), opened.value()->state());
  // Parsing and planning a commit takes longer than running it.
  if (auto cached = lane == Lane::work ? opened.value()->cache_statements(stall_time_) : core::ok(); !cached)
    return explain(cached.error(), opened.value()->state());
  return std::make_unique<JournalSession>(std::move(opened).value(), abandoned_);
}

Result<ConnectionPool::Connection> ConnectionPool::connect(Lane lane) {
  FLEXI_TRY(auto connection, dial(lane));
  abandoned_.terminate(*connection, stall_time_);
  if (!epoch().empty()) return connection;
  const auto found = ensure_schema(*connection);
  if (!found) return explain(unsent(found.error()), connection->state());
  std::lock_guard lock(mutex_);
  if (epoch_.empty()) epoch_ = found.value();
  return connection;
}

Result<std::string> ConnectionPool::probe() {
  FLEXI_TRY(const auto connection, dial(Lane::heartbeat));
  const auto rows = connection->ask(
      "SELECT to_regclass('flexi_journal_state') IS NOT NULL, has_schema_privilege(current_schema(), 'CREATE')", {},
      stall_time_);
  if (!rows) return explain(rows.error(), connection->state());
  if (rows.value().integer(0, 0) != 0) return info_.where() + " is there";
  if (rows.value().integer(0, 1) == 0) return explain({}, "42501");
  return info_.where() + " is there; its tables are created at the first start";
}

std::string ConnectionPool::epoch() const {
  std::lock_guard lock(mutex_);
  return epoch_;
}

Result<ConnectionPool::Connection> ConnectionPool::take() {
  std::unique_lock lock(mutex_);
  if (!returned_.wait_for(lock, kStatementTimeout, [this] { return unreachable_ || busy_ < limit_; }))
    return explain(core::unavailable("all connections are busy: raise journal.connections"), "");
  if (unreachable_) return explain(pg::to_error("", "the last heartbeat failed"), "");
  ++busy_;
  while (!idle_.empty()) {
    auto connection = std::move(idle_.back().first);
    idle_.pop_back();
    if (connection->is_alive()) return connection;
  }
  lock.unlock();
  auto opened = connect(Lane::work);
  if (!opened) put_back(nullptr);
  return opened;
}

void ConnectionPool::put_back(Connection connection) {
  std::lock_guard lock(mutex_);
  --busy_;
  // After a failover, the others lead to the former primary too.
  if (!connection || connection->is_broken() || pg::is_read_only(connection->state())) idle_.clear();
  else idle_.emplace_back(std::move(connection), Clock::now());
  connection = nullptr;  // a broken one counts as abandoned before another is opened
  returned_.notify_one();
}

JournalSession* ConnectionPool::transaction_connection() const {
  std::lock_guard lock(mutex_);
  const auto found = transactions_.find(std::this_thread::get_id());
  return found == transactions_.end() ? nullptr : found->second.get();
}

Result<pg::Rows> ConnectionPool::ask(const std::string& sql, const Parameters& parameters, Lane lane) {
  if (lane == Lane::heartbeat) return ask_on_heartbeat_lane(sql, parameters);
  std::size_t bytes = 0;
  for (const auto& value : parameters.values()) bytes += value.bytes.size();
  const auto timeout = kStatementTimeout + milliseconds(bytes / kSlowestBytesPerMillisecond);
  if (auto* connection = transaction_connection()) {
    auto rows = connection->ask(sql, parameters.values(), timeout);
    return rows ? rows : note_failure(unsent(rows.error()), connection->state(), bytes);  // it is never committed
  }
  FLEXI_TRY(auto connection, take());
  auto rows = connection->ask(sql, parameters.values(), timeout);
  // From a pooler that has lost the server.
  if (!rows && connection->state().starts_with("08")) rows.error().sent = core::Sent::maybe;
  if (!rows) rows = note_failure(rows.error(), connection->state(), bytes);
  put_back(std::move(connection));
  return rows;
}

Result<pg::Rows> ConnectionPool::ask_on_heartbeat_lane(const std::string& sql, const Parameters& parameters) {
  std::lock_guard lane(heartbeat_mutex_);
  const auto conclude = [this](bool unreachable) {
    std::lock_guard lock(mutex_);
    unreachable_ = unreachable;
    std::erase_if(idle_, [&](auto& entry) { return unreachable || entry.second + kIdleLifetime < Clock::now(); });
    if (unreachable) returned_.notify_all();
  };
  if (!heartbeat_ || !heartbeat_->is_alive()) {
    auto opened = connect(Lane::heartbeat);
    if (!opened) {
      conclude(true);
      return opened.error();
    }
    heartbeat_ = std::move(opened).value();
  }
  abandoned_.terminate(*heartbeat_, stall_time_);
  const auto deadline = Clock::now() + stall_time_;
  auto rows = heartbeat_->ask(sql, parameters.values(), stall_time_);
  conclude(!rows && Clock::now() >= deadline);
  if (!rows) return explain(unsent(rows.error()), std::exchange(heartbeat_, nullptr)->state());
  return rows;
}

Result<void> ConnectionPool::begin(std::span<const core::RowId> flows) {
  for (const auto deadline = Clock::now() + 3 * stall_time_;;) {
    FLEXI_TRY(auto connection, take());
    const auto locked = connection->run(lock_statements(flows, stall_time_), kStatementTimeout);
    if (locked) {
      std::lock_guard lock(mutex_);
      transactions_[std::this_thread::get_id()] = std::move(connection);
      return core::ok();
    }
    const auto sqlstate = connection->state();
    const bool timed_out = sqlstate == kLockTimedOut;
    if (!connection->is_broken()) (void)connection->run("ROLLBACK", stall_time_);
    if (timed_out && !connection->is_broken())
      (void)connection->run(terminate_stalled_holders(stall_time_), stall_time_);
    put_back(std::move(connection));
    if (!timed_out || Clock::now() >= deadline) return explain(unsent(locked.error()), sqlstate);
  }
}

ConnectionPool::Connection ConnectionPool::end_transaction() {
  std::lock_guard lock(mutex_);
  auto entry = transactions_.extract(std::this_thread::get_id());
  return entry ? std::move(entry.mapped()) : nullptr;
}

Result<void> ConnectionPool::commit() {
  auto connection = end_transaction();
  if (!connection) return core::ok();
  const auto committed = connection->run("COMMIT", kStatementTimeout);
  const auto sqlstate = connection->state();
  put_back(std::move(connection));
  if (committed) return core::ok();
  auto error = explain(committed.error(), sqlstate);
  error.sent = core::Sent::maybe;  // also if a pooler answers, because it has lost the server
  return error;
}

void ConnectionPool::roll_back() {
  auto connection = end_transaction();
  if (!connection) return;
  if (!connection->is_broken()) (void)connection->run("ROLLBACK", stall_time_);
  put_back(std::move(connection));
}

}  // namespace flexi::stores::journal
