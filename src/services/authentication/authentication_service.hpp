// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "runtime/async/task_scope.hpp"
#include "services/authentication/api_keys.hpp"
#include "services/authentication/client_limit.hpp"
#include "services/authentication/provider_logins.hpp"
#include "services/authentication/self_service.hpp"
#include "services/authentication/sessions.hpp"
#include "services/authentication/shared_lockout.hpp"
#include "services/authentication/user_actions.hpp"

namespace flexi::services::authentication {

/// Answers "auth", "account.…", "me.…", "keys.…" and "users.…". Every refused login gets the same text after the same work: one look-up, then one check of each
/// spelling of the password, whether the user is unknown, inactive or locked out, or the password wrong or empty.
/// Lifetime/threads: any thread; stop() on the executor before it is destroyed
class AuthenticationService final : public core::Handler {
 public:
  AuthenticationService(AuthenticationParts parts, AuthenticationOptions options);

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// Ends what runs behind the logins.
  core::awaitable<void> stop();

 private:
  using Answer = core::awaitable<core::Result<core::Reply>>;
  Answer handle_account(std::string action, runtime::JsonObject params, core::CallContext context);
  Answer handle_me(std::string action, runtime::JsonObject params, core::CallContext context);
  Answer log_in(core::Credentials credentials, core::CallContext context);
  Answer start_session(runtime::JsonObject params, core::CallContext context);
  Answer start_provider_session(runtime::JsonObject params, core::CallContext context);
  /// @param earlier the refresh token of a session that this one replaces; may be empty
  Answer open_session(Admitted admitted, core::Timestamp logged_in_at, std::string earlier, core::CallContext context);
  Answer handle_credentials(std::string action, Caller caller, runtime::JsonObject params, core::CallContext context);
  Answer describe_credentials(core::UserAccount account, core::CallContext context);
  Answer confirm_totp(Caller caller, runtime::JsonObject params, core::CallContext context);
  Answer delete_account(Caller caller, core::CallContext context);
  core::awaitable<core::Result<core::UserAccount>> authenticate(core::Credentials credentials, core::CallContext context);
  /// @param user without an id and an address if there is none
  core::awaitable<void> note_failure(SharedLockout::Attempt attempt, core::User user, std::string reason, core::CallContext context);
  Answer whose(std::optional<std::string> token, core::CallContext context);
  Answer identify(runtime::JsonObject params, core::CallContext context);
  Answer describe_caller(core::UserAccount account, core::CallContext context);
  Answer change_password(Caller caller, runtime::JsonObject params, core::CallContext context);
  Answer change_names(core::User user, runtime::JsonObject params, core::CallContext context);
  Answer change_email(core::User user, runtime::JsonObject params, core::CallContext context);
  Answer confirm_email(runtime::JsonObject params, core::CallContext context);
  core::awaitable<core::Result<void>> confirm_password(core::User user, std::string password, core::CallContext context);
  void renew_behind(std::int64_t id, std::string password, std::string old_hash);
  core::awaitable<void> renew(std::int64_t id, std::string password, std::string old_hash);
  core::awaitable<core::Result<bool>> is_administrator(core::UserAccount account, core::CallContext context);

  AuthenticationParts parts_;
  const AuthenticationOptions options_;
  AuditLog audit_{parts_, options_};
  UserAdministration administration_{parts_.users, parts_.accounts, parts_.hasher, parts_.policy, &audit_};
  UserActions user_actions_{administration_};
  ApiKeys keys_{parts_.keys};
  SharedLockout lockout_{parts_, options_.lockout};
  ClientLimit client_limit_{parts_, options_.lockout};
  Sessions sessions_{parts_, options_, audit_};
  AccountMails mails_{parts_, options_};
  SelfService self_service_{parts_, options_, audit_, mails_};
  SecondFactor second_factor_{parts_, options_, audit_, mails_};
  ProviderLogins providers_{parts_, options_, audit_, mails_, second_factor_};
  runtime::Metrics::Counter succeeded_, failed_, locked_, renewed_;
  std::atomic<int> renewals_{0};
  runtime::TaskScope scope_;
  bool stopping_ = false;  ///< on the executor
};

}  // namespace flexi::services::authentication
