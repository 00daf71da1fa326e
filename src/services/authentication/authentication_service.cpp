// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/authentication_service.hpp"

#include <string.h>

#include <algorithm>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"
#include "services/authentication/account_rules.hpp"
#include "services/authentication/foreign_hashes.hpp"
#include "services/authentication/password_spellings.hpp"
#include "services/authentication/password_stamp.hpp"

namespace flexi::services::authentication {

namespace asio = boost::asio;
using core::awaitable, core::CallContext, core::Reply, core::Result;

namespace {

constexpr int kMaxRenewals = 16;
constexpr std::chrono::seconds kRenewalTimeout{60};

awaitable<void> wait_until(CallContext::Clock::time_point time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(asio::use_awaitable);
}

runtime::Metrics::Counter login_counter(runtime::Metrics& metrics, const char* result) {
  return metrics.counter("flexi_logins_total", "Logins by outcome; locked: refused because of earlier failures", {{"result", result}});
}

}  // namespace

AuthenticationService::AuthenticationService(AuthenticationParts parts, AuthenticationOptions options)
    : parts_(std::move(parts)), options_(std::move(options)), user_actions_(UserAdministration(parts_.users, parts_.hasher, parts_.policy)),
      lockout_(options_.lockout, parts_.metrics, parts_.now), succeeded_(login_counter(parts_.metrics, "succeeded")),
      failed_(login_counter(parts_.metrics, "failed")), locked_(login_counter(parts_.metrics, "locked")),
      renewed_(parts_.metrics.counter("flexi_password_renewals_total", "Stored hashes that a login replaced by one of the configured algorithm and cost")),
      scope_(parts_.executor, "password renewal", parts_.log) {}

awaitable<Result<Reply>> AuthenticationService::handle(core::Request request, CallContext context) {
  if (request.action == core::actions::kAuth) {
    if (!request.payload.get_if<core::Credentials>()) co_return core::invalid_argument("auth must contain email and password");
    co_return co_await log_in(std::move(request.payload.edit<core::Credentials>()), std::move(context));
  }
  if (request.action == core::actions::kMeGet || request.action == core::actions::kMeChangePassword) {
    auto* params = request.payload.get_if<core::Json>();
    if (!params) co_return core::invalid_argument(request.action + " takes a JSON object with the field token");
    if (request.action == core::actions::kMeChangePassword) co_return co_await change_password(*params, std::move(context));
    co_return co_await whose(*params, std::move(context));
  }
  if (request.action.starts_with("keys.")) co_return co_await keys_.handle(std::move(request), std::move(context));
  co_return co_await user_actions_.handle(std::move(request), std::move(context));
}

awaitable<Result<Reply>> AuthenticationService::log_in(core::Credentials credentials, CallContext context) {
  if (auto checked = check_login(credentials.email, credentials.password); !checked) co_return checked.error();
  const bool empty = credentials.password.empty();
  const PasswordSpellings spellings(std::move(credentials.password));
  auto user = co_await parts_.users.find_by_email(credentials.email, context);
  if (!user && user.error().kind != core::ErrorKind::not_found) co_return user.error();
  // The account's own spelling of its e-mail: another is no other account to guess at.
  const auto account = runtime::without_case(user ? user.value().email : credentials.email);
  auto attempt = lockout_.begin(account, context.client);
  std::string hash = user ? user.value().password_hash : std::string();
  // Decided before the checks, which are made in any case.
  const char* refusal = attempt.refused() ? "locked out" : !user ? "unknown user" : !user.value().active ? "inactive user" : empty ? "empty password"
                        : !known_hash(hash) ? "the password hash is of an unsupported kind" : nullptr;
  const std::string* right = nullptr;
  for (auto& spelling : spellings) {
    auto matches = co_await parts_.hasher.verify(spelling, hash, context);
    if (!matches) co_return matches.error();
    if (!matches.value() || refusal) continue;
    right = &spelling;
    break;
  }
  if (!right) {
    note_failure(attempt, user ? account : std::string(), context.client);
    co_return core::unauthenticated("invalid credentials", refusal ? refusal : "wrong password");
  }
  attempt.succeeded();
  succeeded_.add();
  if (!parts_.hasher.is_current(hash)) renew_behind(user.value().id, *right, std::move(hash));
  Reply reply;
  reply.message = "Logged in user " + user.value().email;
  reply.data = to_json(user.value());
  add_token(reply, user.value());
  if (parts_.logger) co_await leave_entry(std::move(user.value().email), std::move(context));
  co_return reply;
}

void AuthenticationService::note_failure(Lockout::Attempt& attempt, const std::string& known, const std::string& client) {
  if (attempt.refused()) return locked_.add();
  failed_.add();
  const auto delay = attempt.failed();
  if (!delay) return;
  // What is nobody's e-mail is not repeated: it may be a password in the wrong field.
  parts_.log.warning("repeated failed logins: further attempts are delayed", {{"email", known}, {"from", client}, {"seconds", static_cast<double>(delay->count()) / 1000}});
}

void AuthenticationService::add_token(Reply& reply, const core::User& user) {
  if (!parts_.tokens) return;
  auto token = parts_.tokens->issue(user, std::chrono::system_clock::now());
  if (token) reply.token = std::move(token.value());
  else parts_.log.error("no token could be issued for a login", {{"error", token.error().detail}});
}

awaitable<Result<bool>> AuthenticationService::is_administrator(core::User user, CallContext context) {
  const auto is_his = [email = runtime::without_case(user.email)](auto& named) { return runtime::without_case(named) == email; };
  if (std::none_of(options_.administrators.begin(), options_.administrators.end(), is_his)) co_return false;
  // The rights are the e-mail's owner's, not those of another account that shares it.
  auto owner = co_await parts_.users.find_owner(std::move(user.email), std::move(context));
  if (!owner && owner.error().kind != core::ErrorKind::not_found) co_return owner.error();
  co_return owner && owner.value().id == user.id;
}

void AuthenticationService::renew_behind(std::int64_t id, std::string password, std::string old_hash) {
  // One more than this waits for the user's next login.
  if (renewals_.fetch_add(1) >= kMaxRenewals) {
    renewals_.fetch_sub(1);
    ::explicit_bzero(password.data(), password.size());
    return;
  }
  asio::post(parts_.executor, [this, id, password = std::move(password), old_hash = std::move(old_hash)]() mutable {
    if (stopping_) {
      renewals_.fetch_sub(1);
      ::explicit_bzero(password.data(), password.size());
      return;
    }
    scope_.spawn(renew(id, std::move(password), std::move(old_hash)));
  });
}

awaitable<void> AuthenticationService::renew(std::int64_t id, std::string password, std::string old_hash) {
  const auto context = CallContext::with_timeout(kRenewalTimeout);
  auto hash = co_await parts_.hasher.hash(std::move(password), context, renewal_salt(old_hash));
  std::optional<core::Error> failure;
  if (!hash) {
    failure = hash.error();
  } else if (auto set = co_await parts_.users.replace_password_hash(id, std::move(old_hash), std::move(hash.value()), context); !set) {
    failure = set.error();
  }
  renewals_.fetch_sub(1);
  if (!failure) renewed_.add();
  else if (failure->kind != core::ErrorKind::conflict && failure->kind != core::ErrorKind::not_found)
    parts_.log.warning("a password hash was not upgraded; the next login tries again", {{"user", id}, {"error", failure->message}, {"detail", failure->detail}});
}

awaitable<void> AuthenticationService::stop() {
  stopping_ = true;
  scope_.cancel();
  co_await scope_.join();
}

awaitable<void> AuthenticationService::leave_entry(std::string email, CallContext context) {
  using namespace asio::experimental::awaitable_operators;
  // Half of what is left at most, so that a logger that hangs can't take the login's answer with it.
  CallContext entry_context = context.limited_to(std::min(options_.entry_timeout, context.remaining() / 2));
  entry_context.caller.clear();
  entry_context.client.clear();
  // An entry of the login's trace, but a message of its own: it begins here.
  entry_context.hops.clear();
  entry_context.add_hop("authentication");
  core::Request entry;
  entry.id = core::MessageId::generate();
  entry.action = core::actions::kLog;
  entry.payload = core::LogEntry{"authentication", email + " logged in"};
  entry.accepted_at = std::chrono::system_clock::now();
  std::string why;
  try {
    auto stored = co_await (parts_.logger->handle(std::move(entry), entry_context) || wait_until(entry_context.deadline));
    if (stored.index() == 1) {
      why = "not answered in time";
    } else if (auto& result = std::get<0>(stored); !result) {
      why = result.error().message + (result.error().detail.empty() ? "" : ": " + result.error().detail);
    }
  } catch (const std::exception& e) {  // a bug of the logger's, or the login itself was cancelled
    why = e.what();
  }
  if (!why.empty()) parts_.log.warning("a login's log entry was not stored", {{"email", email}, {"error", why}});
}

}  // namespace flexi::services::authentication
