// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/account_store.hpp"

#include "core/timestamp.hpp"
#include "runtime/text/unicode.hpp"
#include "stores/sqlite/account_changes.hpp"
#include "stores/sqlite/bound_statement.hpp"
#include "stores/sqlite/credential_store.hpp"
#include "stores/sqlite/user_rows.hpp"

namespace flexi::stores::sqlite {

namespace {

using core::awaitable, core::CallContext, core::Result;
using core::UserAccount, core::AccountLink, core::AccountState, core::Session, core::Tally, core::User;
using drivers::sqlite::Atomicity, drivers::sqlite::Connection;

// The columns are those of schemas/postgres/0007_accounts.sql to 0010_account_changes.sql.
constexpr drivers::sqlite::Migration kAccountMigrations[] = {
    {1, R"(
  CREATE TABLE account_states(user_id INTEGER PRIMARY KEY, signed_up INTEGER NOT NULL DEFAULT 0,
    chose_email INTEGER NOT NULL DEFAULT 0, generation INTEGER NOT NULL DEFAULT 0);
  CREATE TABLE account_links(digest TEXT PRIMARY KEY, purpose TEXT NOT NULL, user_id INTEGER NOT NULL,
    binding TEXT NOT NULL, email TEXT NOT NULL, first_name TEXT NOT NULL, last_name TEXT NOT NULL,
    expires_at INTEGER NOT NULL) WITHOUT ROWID;
  CREATE INDEX account_links_by_user ON account_links(user_id, binding);
  CREATE INDEX account_links_by_expiry ON account_links(expires_at);
  CREATE TABLE account_sessions(id TEXT PRIMARY KEY, user_id INTEGER NOT NULL, stamp TEXT NOT NULL,
    digest TEXT NOT NULL, rotations TEXT NOT NULL, expires_at INTEGER NOT NULL) WITHOUT ROWID;
  CREATE INDEX account_sessions_by_user ON account_sessions(user_id);
  CREATE INDEX account_sessions_by_expiry ON account_sessions(expires_at);
  CREATE TABLE account_tallies(key TEXT PRIMARY KEY, count INTEGER NOT NULL, last_at INTEGER NOT NULL,
    expires_at INTEGER NOT NULL) WITHOUT ROWID;
  CREATE INDEX account_tallies_by_expiry ON account_tallies(expires_at);)"},
    {2, "ALTER TABLE account_states ADD COLUMN roles TEXT NOT NULL DEFAULT ''"},
    {3, R"(
  ALTER TABLE account_states ADD COLUMN totp TEXT NOT NULL DEFAULT '';
  CREATE TABLE account_identities(issuer TEXT NOT NULL, subject TEXT NOT NULL, user_id INTEGER NOT NULL,
    PRIMARY KEY(issuer, subject), UNIQUE(user_id, issuer)) WITHOUT ROWID;
  CREATE TRIGGER account_identities_follow_user AFTER DELETE ON users BEGIN
    DELETE FROM account_identities WHERE user_id = old.id;
  END;
  CREATE TABLE account_changes(sequence INTEGER PRIMARY KEY AUTOINCREMENT, event TEXT NOT NULL,
    user_id INTEGER NOT NULL, UNIQUE(user_id, event));)"}};

// Each insert deletes more expired rows than it adds.
constexpr std::string_view kPurgeLinks =
    "DELETE FROM account_links WHERE digest IN (SELECT digest FROM account_links WHERE expires_at <= ?1 LIMIT 16)";
constexpr std::string_view kPurgeSessions =
    "DELETE FROM account_sessions WHERE id IN (SELECT id FROM account_sessions WHERE expires_at <= ?1 LIMIT 16)";
constexpr std::string_view kPurgeTallies =
    "DELETE FROM account_tallies WHERE key IN (SELECT key FROM account_tallies WHERE expires_at <= ?1 LIMIT 16)";

std::int64_t current_micros() { return core::to_unix_micros(std::chrono::system_clock::now()); }

#define FLEXI_STATE_FIELDS "signed_up, chose_email, generation, roles, totp"

AccountState read_state(const drivers::sqlite::Statement& row, int first_column) {
  return {.signed_up = row.integer(first_column) != 0,
          .chose_email = row.integer(first_column + 1) != 0,
          .generation = row.integer(first_column + 2),
          .roles = core::split_roles(row.text(first_column + 3)),
          .totp = row.text(first_column + 4)};
}

Result<UserAccount> read_account(Connection& connection, std::int64_t user_id, const std::string& session_id) {
  auto row = bound(connection, "SELECT " FLEXI_USER_COLUMNS R"(,
      EXISTS (SELECT 1 FROM account_sessions s WHERE s.id = ?2 AND s.user_id = ?1 AND s.expires_at > ?3),
      )" FLEXI_STATE_FIELDS " FROM users LEFT JOIN account_states ON user_id = id WHERE id = ?1",
                   user_id, session_id, current_micros());
  FLEXI_TRY(const bool found, row.step());
  if (!found) return core::not_found("no such user");
  return UserAccount{.user = read_user(row), .state = read_state(row, 9), .has_session = row.integer(8) != 0};
}

Result<std::optional<AccountLink>> read_link(Connection& connection, const std::string& digest) {
  auto row = bound(connection, R"(SELECT purpose, user_id, binding, email, first_name, last_name, expires_at
      FROM account_links WHERE digest = ?1 AND expires_at > ?2)",
                   digest, current_micros());
  FLEXI_TRY(const bool found, row.step());
  if (!found) return std::optional<AccountLink>();
  return std::optional(AccountLink{
      .digest = digest,
      .purpose = row.text(0),
      .user_id = row.integer(1),
      .binding = row.text(2),
      .email = row.text(3),
      .first_name = row.text(4),
      .last_name = row.text(5),
      .expires_at = core::from_unix_micros(row.integer(6))});
}

Result<Tally> read_tally(Connection& connection, const std::string& key, std::int64_t now) {
  auto row =
      bound(connection, "SELECT count, last_at, expires_at FROM account_tallies WHERE key = ?1 AND expires_at > ?2",
            key, now);
  FLEXI_TRY(const bool found, row.step());
  if (!found) return Tally{};
  return Tally{.count = row.integer(0),
               .last_at = core::from_unix_micros(row.integer(1)),
               .expires_at = core::from_unix_micros(row.integer(2))};
}

Result<void> restrict_account(Connection& connection, std::int64_t user_id, const AccountState& state) {
  return bound(connection, R"(INSERT INTO account_states(user_id, signed_up, chose_email, generation)
      VALUES(?1, ?2, ?3, ?4) ON CONFLICT(user_id) DO UPDATE
      SET signed_up = max(signed_up, ?2), chose_email = max(chose_email, ?3), generation = max(generation, ?4))",
               user_id, std::int64_t{state.signed_up}, std::int64_t{state.chose_email}, state.generation)
      .run();
}

/// SQLite's lower() folds only ASCII.
bool matches_search(const User& user, const std::string& folded) {
  return folded.empty() || runtime::without_case(user.email).find(folded) != std::string::npos ||
         runtime::without_case(user.first_name + " " + user.last_name).find(folded) != std::string::npos;
}

class SqliteAccountStore final : public core::AccountStore {
 public:
  explicit SqliteAccountStore(drivers::sqlite::Database& database) : database_(database) {}

  core::CredentialStore& credentials() override { return *credentials_; }
  core::AccountChanges& changes() override { return *changes_; }

  awaitable<Result<UserAccount>> find(std::int64_t user_id, std::string session_id, CallContext context) override {
    auto job = [user_id, session_id = std::move(session_id)](Connection& connection) {
      return read_account(connection, user_id, session_id);
    };
    return database_.read(std::move(job), std::move(context));
  }

  awaitable<Result<std::vector<User>>> search(std::string text, std::int64_t after_id, std::int64_t limit,
                                              CallContext context) override {
    auto job = [folded = runtime::without_case(text), after_id,
                limit](Connection& connection) -> Result<std::vector<User>> {
      auto rows = bound(connection, "SELECT " FLEXI_USER_COLUMNS " FROM users WHERE id > ?1 ORDER BY id", after_id);
      std::vector<User> users;
      while (std::ssize(users) < limit) {
        FLEXI_TRY(const bool found, rows.step());
        if (!found) break;
        if (auto user = read_user(rows); matches_search(user, folded)) users.push_back(std::move(user));
      }
      return users;
    };
    return database_.read(std::move(job), std::move(context));
  }

  awaitable<Result<void>> rename(std::int64_t user_id, std::optional<std::string> first_name,
                                 std::optional<std::string> last_name, CallContext context) override {
    auto job = [=](Connection& connection) -> Result<void> {
      FLEXI_TRY(auto account, read_account(connection, user_id, {}));
      if (first_name) account.user.first_name = *first_name;
      if (last_name) account.user.last_name = *last_name;
      return update_user(connection, account.user);
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<void>> grant(std::int64_t user_id, std::string email, CallContext context) override {
    auto job = [user_id, email = std::move(email)](Connection& connection) {
      return bound(connection, R"(UPDATE account_states SET chose_email = 0
          WHERE user_id = (SELECT id FROM users WHERE id = ?1 AND email = ?2))",
                   user_id, email)
          .run();
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<std::vector<std::pair<std::int64_t, AccountState>>>> list_states(CallContext context) override {
    using States = std::vector<std::pair<std::int64_t, AccountState>>;
    auto job = [](Connection& connection) -> Result<States> {
      auto rows = connection.use("SELECT user_id, " FLEXI_STATE_FIELDS " FROM account_states ORDER BY user_id");
      for (States states;;) {
        FLEXI_TRY(const bool found, rows.step());
        if (!found) return states;
        states.emplace_back(rows.integer(0), read_state(rows, 1));
      }
    };
    return database_.read(job, std::move(context));
  }

  awaitable<Result<void>> set_roles(std::int64_t user_id, core::UserRoles roles, CallContext context) override {
    auto job = [user_id, text = core::join_roles(roles)](Connection& connection) -> Result<void> {
      auto upsert = bound(connection, R"(INSERT INTO account_states(user_id, roles)
          SELECT id, ?2 FROM users WHERE id = ?1 ON CONFLICT(user_id) DO UPDATE SET roles = ?2)",
                          user_id, text);
      FLEXI_TRY(upsert.run());
      if (connection.changes() == 0) return core::not_found("no such user");
      return core::ok();
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<void>> add_restrictions(std::int64_t user_id, AccountState state, CallContext context) override {
    auto job = [user_id, state](Connection& connection) { return restrict_account(connection, user_id, state); };
    return write(job, std::move(context));
  }

  awaitable<Result<std::optional<std::int64_t>>> last_user_id(CallContext context) override {
    auto job = [](Connection& connection) -> Result<std::optional<std::int64_t>> {
      FLEXI_TRY(const auto last_id, read_id_counter(connection));
      return std::optional(last_id);
    };
    return database_.read(job, std::move(context));
  }

  awaitable<Result<void>> reserve_user_ids(std::int64_t last_id, CallContext context) override {
    auto job = [last_id](Connection& connection) { return raise_id_counter(connection, last_id); };
    return write(job, std::move(context));
  }

  awaitable<Result<void>> add_link(AccountLink link, CallContext context) override {
    auto job = [link = std::move(link)](Connection& connection) -> Result<void> {
      FLEXI_TRY(bound(connection, kPurgeLinks, current_micros()).run());
      return bound(connection, "INSERT INTO account_links VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)", link.digest,
                   link.purpose, link.user_id, link.binding, link.email, link.first_name, link.last_name,
                   core::to_unix_micros(link.expires_at))
          .run();
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<std::optional<AccountLink>>> find_link(std::string digest, CallContext context) override {
    auto job = [digest = std::move(digest)](Connection& connection) { return read_link(connection, digest); };
    return database_.read(std::move(job), std::move(context));
  }

  awaitable<Result<void>> remove_link(std::string digest, CallContext context) override {
    auto job = [digest = std::move(digest)](Connection& connection) {
      return bound(connection, "DELETE FROM account_links WHERE digest = ?1", digest).run();
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<std::optional<std::int64_t>>> complete_sign_up(AccountLink link, std::string password_hash,
                                                                  CallContext context) override {
    using Id = std::optional<std::int64_t>;
    auto job = [link = std::move(link), hash = std::move(password_hash)](Connection& connection) -> Result<Id> {
      FLEXI_TRY(const auto stored, read_link(connection, link.digest));
      if (!stored) return Id();
      const auto user =
          insert_user(connection, {.email = link.email,
                                   .first_name = link.first_name,
                                   .last_name = link.last_name,
                                   .password_hash = hash});
      if (!user && user.error().kind == core::ErrorKind::conflict) return Id();
      if (!user) return user.error();
      FLEXI_TRY(restrict_account(connection, user.value().id, {.signed_up = true, .chose_email = true}));
      FLEXI_TRY(bound(connection, "DELETE FROM account_links WHERE user_id = 0 AND binding = ?1", link.binding).run());
      return Id(user.value().id);
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<bool>> complete_email_change(AccountLink link, User user, CallContext context) override {
    auto job = [link = std::move(link), expected = std::move(user)](Connection& connection) -> Result<bool> {
      FLEXI_TRY(const auto stored, read_link(connection, link.digest));
      if (!stored) return false;
      FLEXI_TRY(auto account, read_account(connection, expected.id, {}));
      auto& current = account.user;
      if (!current.active || current.email != expected.email || current.password_hash != expected.password_hash)
        return false;
      current.email = link.email;
      const auto updated = update_user(connection, current);
      if (!updated && updated.error().kind == core::ErrorKind::conflict) return false;
      if (!updated) return updated.error();
      FLEXI_TRY(restrict_account(connection, current.id, {.chose_email = true}));
      FLEXI_TRY(bound(connection, "DELETE FROM account_links WHERE user_id = ?1", current.id).run());
      return true;
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<void>> add_session(Session session, CallContext context) override {
    auto job = [session = std::move(session)](Connection& connection) -> Result<void> {
      FLEXI_TRY(bound(connection, kPurgeSessions, current_micros()).run());
      FLEXI_TRY(bound(connection, R"(DELETE FROM account_sessions WHERE id IN
          (SELECT id FROM account_sessions WHERE user_id = ?1 ORDER BY expires_at DESC LIMIT -1 OFFSET ?2))",
                      session.user_id, kMaxSessionsPerUser - 1)
                    .run());
      return bound(connection, "INSERT INTO account_sessions VALUES(?1, ?2, ?3, ?4, ?5, ?6)", session.id,
                   session.user_id, session.stamp, session.digest, session.rotations,
                   core::to_unix_micros(session.expires_at))
          .run();
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<std::optional<Session>>> find_session(std::string id, CallContext context) override {
    auto job = [id = std::move(id)](Connection& connection) -> Result<std::optional<Session>> {
      auto row = bound(connection, R"(SELECT user_id, stamp, digest, rotations, expires_at
          FROM account_sessions WHERE id = ?1 AND expires_at > ?2)",
                       id, current_micros());
      FLEXI_TRY(const bool found, row.step());
      if (!found) return std::optional<Session>();
      return std::optional(Session{.id = id,
                                   .user_id = row.integer(0),
                                   .stamp = row.text(1),
                                   .digest = row.text(2),
                                   .rotations = row.text(3),
                                   .expires_at = core::from_unix_micros(row.integer(4))});
    };
    return database_.read(std::move(job), std::move(context));
  }

  awaitable<Result<bool>> rotate_session(Session session, std::string expected, CallContext context) override {
    auto job = [session = std::move(session), expected = std::move(expected)](Connection& connection) -> Result<bool> {
      FLEXI_TRY(bound(connection,
                      "UPDATE account_sessions SET digest = ?2, rotations = ?3 WHERE id = ?1 AND digest = ?4",
                      session.id, session.digest, session.rotations, expected)
                    .run());
      return connection.changes() == 1;
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<void>> remove_session(std::string id, CallContext context) override {
    auto job = [id = std::move(id)](Connection& connection) {
      return bound(connection, "DELETE FROM account_sessions WHERE id = ?1", id).run();
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<void>> remove_sessions_and_links(std::int64_t user_id, CallContext context) override {
    auto job = [user_id](Connection& connection) -> Result<void> {
      FLEXI_TRY(bound(connection, "DELETE FROM account_sessions WHERE user_id = ?1", user_id).run());
      return bound(connection, "DELETE FROM account_links WHERE user_id = ?1", user_id).run();
    };
    return write(job, std::move(context));
  }

  awaitable<Result<void>> advance_generation(std::int64_t user_id, CallContext context) override {
    auto job = [user_id](Connection& connection) {
      return bound(connection, R"(INSERT INTO account_states(user_id, generation) VALUES(?1, 1)
          ON CONFLICT(user_id) DO UPDATE SET generation = generation + 1)",
                   user_id)
          .run();
    };
    return write(job, std::move(context));
  }

  awaitable<Result<Tally>> count(std::string key, core::Timestamp expires_at, Window window,
                                 CallContext context) override {
    auto job = [key = std::move(key), expires_at, window](Connection& connection) -> Result<Tally> {
      const auto now = current_micros();
      FLEXI_TRY(bound(connection, kPurgeTallies, now).run());
      FLEXI_TRY(auto tally, read_tally(connection, key, now));
      if (tally.count == 0 || window == Window::sliding) tally.expires_at = expires_at;
      ++tally.count;
      tally.last_at = core::from_unix_micros(now);
      FLEXI_TRY(bound(connection, "REPLACE INTO account_tallies VALUES(?1, ?2, ?3, ?4)", key, tally.count, now,
                      core::to_unix_micros(tally.expires_at))
                    .run());
      return tally;
    };
    return write(std::move(job), std::move(context));
  }

  awaitable<Result<Tally>> find_tally(std::string key, CallContext context) override {
    auto job = [key = std::move(key)](Connection& connection) { return read_tally(connection, key, current_micros()); };
    return database_.read(std::move(job), std::move(context));
  }

  awaitable<Result<void>> remove_tally(std::string key, CallContext context) override {
    auto job = [key = std::move(key)](Connection& connection) {
      return bound(connection, "DELETE FROM account_tallies WHERE key = ?1", key).run();
    };
    return write(std::move(job), std::move(context));
  }

 private:
  template <class Job>
  awaitable<std::invoke_result_t<Job&, Connection&>> write(Job job, CallContext context) {
    return database_.write(Atomicity::many_statements, std::move(job), std::move(context));
  }

  drivers::sqlite::Database& database_;
  const std::unique_ptr<core::CredentialStore> credentials_ = make_credential_store(database_);
  const std::unique_ptr<core::AccountChanges> changes_ = make_account_changes(database_);
};

}  // namespace

core::Result<std::unique_ptr<core::AccountStore>> open_account_store(drivers::sqlite::Database& database) {
  FLEXI_TRY(database.migrate("accounts", kAccountMigrations));
  return std::unique_ptr<core::AccountStore>(std::make_unique<SqliteAccountStore>(database));
}

}  // namespace flexi::stores::sqlite
