// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "core/user_store.hpp"
#include "runtime/async/task_scope.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "services/authentication/api_keys.hpp"
#include "services/authentication/lockout.hpp"
#include "services/authentication/password_hasher.hpp"
#include "services/authentication/tokens.hpp"
#include "services/authentication/user_actions.hpp"

namespace flexi::services::authentication {

struct AuthenticationOptions {
  PasswordHasherOptions passwords{};
  LockoutOptions lockout{};
  std::int64_t min_password_length = 8;
  std::string common_passwords_file{};
  bool wide_password_column = false;
  std::string token_key_file{};
  std::chrono::milliseconds token_lifetime{60 * 60 * 1'000};
  std::string token_issuer = "flexiconnect";
  std::vector<std::string> administrators{};
  std::chrono::milliseconds entry_timeout{2000};

  TokenOptions token_options() const { return {token_issuer, token_lifetime}; }
  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
  /// What the contract's own table, with its varchar(60), can't hold.
  runtime::Problems validate_for_contract_table() const;
};

/// What the service works with; all of it outlives the service.
struct AuthenticationParts {
  core::UserStore& users;
  PasswordHasher& hasher;
  const PasswordPolicy& policy;
  runtime::LogSink& log;
  runtime::Metrics& metrics;
  boost::asio::any_io_executor executor;  ///< where hashes are renewed behind the logins
  core::Handler* logger = nullptr;        ///< takes the entry that each login leaves; null: none is left. Its failing never fails a login
  const Tokens* tokens = nullptr;         ///< null: none are given, and none is valid
  Lockout::Now now = Lockout::Clock::now;
  core::KeyStore* keys = nullptr;
};

/// Answers "auth", "me.…", "keys.…" and "users.…". Every refused login gets the same text after the same work: one look-up, then one check of each
/// spelling of the password, whether the user is unknown, inactive or locked out, or the password wrong or empty.
/// Lifetime/threads: any thread; stop() on the executor before it is destroyed
class AuthenticationService final : public core::Handler {
 public:
  AuthenticationService(AuthenticationParts parts, AuthenticationOptions options);

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// Ends what runs behind the logins.
  core::awaitable<void> stop();

 private:
  core::awaitable<core::Result<core::Reply>> log_in(core::Credentials credentials, core::CallContext context);
  core::awaitable<core::Result<core::Reply>> whose(core::Json params, core::CallContext context);
  core::awaitable<core::Result<core::Reply>> change_password(core::Json params, core::CallContext context);
  core::awaitable<core::Result<core::User>> user_of(std::optional<std::string> token, core::CallContext context);
  core::awaitable<core::Result<void>> confirm_password(core::User user, std::string password, core::CallContext context);
  core::awaitable<void> leave_entry(std::string email, core::CallContext context);
  /// @param known the account; empty: there is none
  void note_failure(Lockout::Attempt& attempt, const std::string& known, const std::string& client);
  void renew_behind(std::int64_t id, std::string password, std::string old_hash);
  core::awaitable<void> renew(std::int64_t id, std::string password, std::string old_hash);
  void add_token(core::Reply& reply, const core::User& user);
  core::awaitable<core::Result<bool>> is_administrator(core::User user, core::CallContext context);

  AuthenticationParts parts_;
  const AuthenticationOptions options_;
  UserActions user_actions_;
  ApiKeys keys_{parts_.keys};
  Lockout lockout_;
  runtime::Metrics::Counter succeeded_, failed_, locked_, renewed_;
  std::atomic<int> renewals_{0};
  runtime::TaskScope scope_;
  bool stopping_ = false;  ///< on the executor
};

}  // namespace flexi::services::authentication
