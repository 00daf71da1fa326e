// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/random.hpp"
#include "drivers/postgres/errors.hpp"
#include "drivers/postgres/migrator.hpp"

namespace flexi::drivers::postgres {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds, std::chrono::seconds;

namespace {

/// An advisory lock of this program's: any number that no other program is likely to use.
constexpr std::int64_t kMigrating = 0x666c657869'01;
constexpr milliseconds kPatience = seconds(60);

std::string literal(const std::string& text) {
  std::string out = "'";
  for (char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

core::awaitable<void> pause(milliseconds about) {
  std::array<std::uint8_t, 1> random;
  core::fill_random(random);
  asio::steady_timer timer(co_await asio::this_coro::executor, about / 2 + about * random[0] / 512);
  co_await timer.async_wait(asio::use_awaitable);
}

/// The highest recorded version of each component.
core::awaitable<Result<std::map<std::string, std::int64_t>>> recorded(PlainConnection& connection) {
  std::map<std::string, std::int64_t> versions;
  auto there = co_await connection.ask("SELECT to_regclass('public.flexi_migrations') IS NOT NULL", {}, kPatience);
  if (!there) co_return there.error();
  if (there.value().integer(0, 0) == 0) co_return versions;
  auto rows = co_await connection.ask("SELECT component, max(version) FROM public.flexi_migrations GROUP BY component", {}, kPatience);
  if (!rows) co_return rows.error();
  for (int i = 0; i < rows.value().size(); ++i) versions[std::string(rows.value().text(i, 0))] = rows.value().integer(i, 1);
  co_return versions;
}

struct Step {
  std::string component;
  Migration migration;
};

/// The first step that the database lacks.
std::optional<Step> next_of(const std::vector<Schema>& schemas, const std::map<std::string, std::int64_t>& versions) {
  for (auto& schema : schemas) {
    const auto it = versions.find(schema.component);
    for (auto& step : schema.steps)
      if (step.version > (it == versions.end() ? 0 : it->second)) return Step{schema.component, step};
  }
  return std::nullopt;
}

enum class Turn { of_another, applied, nothing_left };

/// Within a transaction, at whose end the lock goes, too.
core::awaitable<Result<Turn>> take_turn(PlainConnection& connection, const std::vector<Schema>& schemas, runtime::LogSink& log) {
  // Only tried: a transaction that waits would hold up another process's CREATE INDEX CONCURRENTLY.
  FLEXI_CO_TRY(auto locked, co_await connection.ask("SELECT pg_try_advisory_xact_lock($1::bigint)", {number(kMigrating)}, kPatience));
  if (locked.integer(0, 0) == 0) co_return Turn::of_another;
  // As the lock is ours now: another process may have been quicker.
  FLEXI_CO_TRY(auto versions, co_await recorded(connection));
  const auto step = next_of(schemas, versions);
  if (!step) co_return Turn::nothing_left;
  const auto version = std::to_string(step->migration.version);
  const auto record = "CREATE TABLE IF NOT EXISTS public.flexi_migrations(component text NOT NULL, version integer NOT NULL, "
                      "applied_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (component, version)); "
                      "INSERT INTO public.flexi_migrations(component, version) VALUES (" + literal(step->component) + ", " + version + ")";
  FLEXI_CO_TRY(co_await connection.run(std::string(step->migration.sql) + "; " + record + "; COMMIT", kPatience));
  log.info("database migrated", {{"component", step->component}, {"version", step->migration.version}});
  co_return Turn::applied;
}

/// Step by step, each in a transaction of its own.
core::awaitable<Result<void>> apply_lacking(PlainConnection& connection, const std::vector<Schema>& schemas, runtime::LogSink& log) {
  for (;;) {
    // Each statement sees what others have committed by then, whatever the server's default.
    FLEXI_CO_TRY(co_await connection.run("BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = 0", kPatience));
    auto turn = co_await take_turn(connection, schemas, log);
    if (turn && turn.value() == Turn::applied) continue;
    auto ended = co_await connection.run("ROLLBACK", kPatience);
    if (!turn) co_return turn.error();
    if (!ended) co_return ended.error();
    if (turn.value() == Turn::nothing_left) co_return core::ok();
    co_await pause(milliseconds(100));
  }
}

/// What a stranger may read on /readyz is the same for every reason; the log has PostgreSQL's words.
core::Error in_words(core::Error error) {
  if (error.kind == core::ErrorKind::unavailable) return error;
  return core::unavailable("the database's tables cannot be created or used: see the log", error.message + ": " + error.detail);
}

struct IndexState {
  char validity;  ///< 'v' valid, 'i' invalid, '-' not there at all
  bool at_work;   ///< somebody holds the lock on its table under which indexes are made, or waits for it
};

core::awaitable<Result<IndexState>> state_of(PlainConnection& connection, ConcurrentIndex index) {
  // Source: PostgreSQL manual, 13.3.1 (SHARE UPDATE EXCLUSIVE)
  FLEXI_CO_TRY(auto rows, co_await connection.ask(R"(
    SELECT coalesce((SELECT CASE WHEN i.indisvalid THEN 'v' ELSE 'i' END FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
                     WHERE c.relname = $1::text AND c.relnamespace = 'public'::regnamespace), '-'),
      EXISTS (SELECT FROM pg_locks WHERE mode = 'ShareUpdateExclusiveLock' AND relation = to_regclass($2::text) AND
                database = (SELECT oid FROM pg_database WHERE datname = current_database())))",
                                                  {text(index.name), text(index.on.substr(0, index.on.find(' ')))}, kPatience));
  co_return IndexState{rows.text(0, 0).front(), rows.integer(0, 1) != 0};
}

/// Who makes an index says so first, for two that began together would wait for each other. An advisory lock can't say it: one of a session's
/// means nothing behind a pooler, and within a transaction no index is made concurrently. From the statement on its lock on the table tells.
core::awaitable<Result<bool>> claim(PlainConnection& connection, std::string component) {
  FLEXI_CO_TRY(auto rows, co_await connection.ask(R"(
    INSERT INTO public.flexi_migrations AS m (component, version) VALUES ($1::text, 0)
    ON CONFLICT (component, version) DO UPDATE SET applied_at = now() WHERE m.applied_at < now() - interval '10 seconds' RETURNING version)",
                                                  {text(component)}, kPatience));
  co_return rows.size() > 0;
}

core::awaitable<Result<void>> make_claimed(PlainConnection& connection, ConcurrentIndex index, runtime::LogSink& log) {
  FLEXI_CO_TRY(auto state, co_await state_of(connection, index));
  if (state.validity == 'v') co_return core::ok();
  if (state.validity == 'i') {
    log.info("rebuilding an index whose build was interrupted", {{"index", index.name}});
    FLEXI_CO_TRY(co_await connection.run("DROP INDEX CONCURRENTLY IF EXISTS public." + index.name, PlainConnection::kForever));
  }
  FLEXI_CO_TRY(co_await connection.run("CREATE INDEX CONCURRENTLY IF NOT EXISTS " + index.name + " ON " + index.on, PlainConnection::kForever));
  log.info("index made", {{"index", index.name}});
  co_return core::ok();
}

core::awaitable<Result<void>> make(PlainConnection& connection, ConcurrentIndex index, runtime::LogSink& log) {
  const auto component = "index " + index.name;
  for (;; co_await pause(seconds(1))) {
    FLEXI_CO_TRY(auto state, co_await state_of(connection, index));
    if (state.validity == 'v') co_return core::ok();
    if (state.at_work) continue;
    FLEXI_CO_TRY(auto ours, co_await claim(connection, component));
    if (!ours) continue;
    auto made = co_await make_claimed(connection, index, log);
    (void)co_await connection.ask("DELETE FROM public.flexi_migrations WHERE component = $1::text", {text(component)}, kPatience);
    co_return made;
  }
}

bool is_lost(const core::Error& error) { return error.code == kConnectionLost || error.code == kSessionEnded; }

}  // namespace

core::awaitable<Result<void>> migrate(PlainConnection& connection, const std::vector<Schema>& schemas, runtime::LogSink& log) {
  auto versions = co_await recorded(connection);
  if (!versions) co_return in_words(versions.error());
  if (next_of(schemas, versions.value()))
    if (auto applied = co_await apply_lacking(connection, schemas, log); !applied) co_return in_words(applied.error());
  for (auto& schema : schemas) {
    if (schema.check.empty()) continue;
    auto checked = co_await connection.run(schema.check, kPatience);
    if (!checked) co_return in_words(checked.error());
  }
  co_return core::ok();
}

core::awaitable<Result<void>> finish_schemas(PlainConnection& connection, const std::vector<Schema>& schemas, runtime::LogSink& log) {
  if (!connection.is_pooled())
    if (auto set = co_await connection.run("SET statement_timeout = 0", kPatience); !set) co_return set.error();
  for (auto& schema : schemas) {
    for (auto& index : schema.indexes) {
      auto made = co_await make(connection, index, log);
      if (made) continue;
      if (is_lost(made.error())) co_return made.error();
      log.warning("an index can't be built: lookups scan the whole table",
                  {{"index", index.name}, {"on", index.on}, {"detail", made.error().detail}});
    }
    for (auto& notice : schema.notices) {
      auto rows = co_await connection.ask(notice.sql, {}, PlainConnection::kForever);
      if (rows) notice.tell(rows.value(), log);
      else if (is_lost(rows.error())) co_return rows.error();
    }
  }
  co_return core::ok();
}

}  // namespace flexi::drivers::postgres
