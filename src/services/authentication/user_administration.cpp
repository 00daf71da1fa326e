// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/user_administration.hpp"

#include <charconv>

#include "runtime/text/unicode.hpp"
#include "services/authentication/account_rules.hpp"
#include "services/authentication/audit_log.hpp"
#include "services/authentication/password_spellings.hpp"
#include "services/authentication/second_factor.hpp"

namespace flexi::services::authentication {

using core::awaitable, core::CallContext, core::Result, core::User;

namespace {

/// What the account has already is not judged: it may be older than the rules, or written by others.
Result<void> check_changes(const UserChanges& changes, const User& now) {
  if (changes.email && *changes.email != now.email) {
    FLEXI_TRY(check_plain_email(*changes.email));
  }
  if (changes.first_name && *changes.first_name != now.first_name) {
    FLEXI_TRY(check_person_name("first_name", *changes.first_name));
  }
  if (changes.last_name && *changes.last_name != now.last_name) {
    FLEXI_TRY(check_person_name("last_name", *changes.last_name));
  }
  return core::ok();
}

Result<void> check_new_user(const NewUser& user, const PasswordPolicy& policy) {
  FLEXI_TRY(check_plain_email(user.email));
  FLEXI_TRY(check_person_name("first_name", user.first_name));
  FLEXI_TRY(check_person_name("last_name", user.last_name));
  return policy.check(user.password, {user.email, user.first_name, user.last_name});
}

/// "disabled, address changed from ada@example.com"
std::string describe_changes(const User& before, const User& after) {
  std::string text;
  const auto add = [&text](const std::string& change) { text += text.empty() ? change : ", " + change; };
  if (before.active != after.active) add(after.active ? "enabled" : "disabled");
  if (before.first_name != after.first_name || before.last_name != after.last_name) add("name changed");
  if (before.email != after.email) add("address changed from " + before.email);
  return text;
}

/// Ends the user's sessions, links and tokens permanently.
awaitable<Result<void>> revoke_access(core::AccountStore& accounts, std::int64_t user_id, CallContext context) {
  FLEXI_CO_TRY(co_await accounts.remove_sessions_and_links(user_id, context));
  const auto advanced = co_await accounts.advance_generation(user_id, context);
  // A role that has only the contract's table can still disable and enable users.
  if (!advanced && advanced.error().code != core::kNoAccountTables) co_return advanced.error();
  co_return core::ok();
}

}  // namespace

awaitable<void> UserAdministration::record(std::string_view event, User user, std::string detail, CallContext context) {
  const AuditEvent entry{.event = event, .user_id = user.id, .email = user.email, .detail = detail, .caller = context.caller};
  if (audit_) co_await audit_->write(entry, context);
}

awaitable<Result<User>> UserAdministration::add(NewUser user, CallContext context) {
  user.password = new_password(std::move(user.password));
  if (auto checked = check_new_user(user, policy_); !checked) co_return checked.error();
  auto hash = co_await hasher_.hash(std::move(user.password), context);
  if (!hash) co_return hash.error();
  User stored;
  stored.email = std::move(user.email);
  stored.first_name = std::move(user.first_name);
  stored.last_name = std::move(user.last_name);
  stored.password_hash = std::move(hash.value());
  stored.active = user.active;
  FLEXI_CO_TRY(stored, co_await users_.insert(stored, context));
  co_await record("user_created", stored, "", context);
  co_return stored;
}

awaitable<Result<std::vector<User>>> UserAdministration::list(CallContext context) { return users_.list(std::move(context)); }

awaitable<Result<std::vector<User>>> UserAdministration::search(std::string text, std::int64_t after_id, std::int64_t limit, CallContext context) {
  FLEXI_CO_TRY(check_person_name("search", text));
  co_return co_await accounts_.search(std::move(text), after_id, limit, std::move(context));
}

awaitable<Result<User>> UserAdministration::find(std::string who, CallContext context) {
  std::int64_t id = 0;  // an e-mail has an '@', so the two can't be mixed up
  auto [end, ec] = std::from_chars(who.data(), who.data() + who.size(), id);
  if (ec == std::errc() && end == who.data() + who.size()) return users_.find(id, std::move(context));
  return users_.find_by_email(std::move(who), std::move(context));
}

awaitable<Result<User>> UserAdministration::change(std::string who, UserChanges changes, CallContext context) {
  auto user = co_await find(std::move(who), context);
  if (!user) co_return user.error();
  const auto before = user.value();
  auto& now = user.value();
  if (auto checked = check_changes(changes, now); !checked) co_return checked.error();
  if (changes.email) now.email = std::move(*changes.email);
  if (changes.first_name) now.first_name = std::move(*changes.first_name);
  if (changes.last_name) now.last_name = std::move(*changes.last_name);
  if (changes.active) now.active = *changes.active;
  // Another program may have disabled the user, or a login may have been in progress then.
  if (now.active && !before.active) {
    FLEXI_CO_TRY(co_await revoke_access(accounts_, now.id, context));
  }
  auto updated = co_await users_.update(now, context);
  if (!updated) co_return updated.error();
  co_await record("user_updated", now, describe_changes(before, now), context);
  // Another program may enable the user.
  if (!now.active) {
    FLEXI_CO_TRY(co_await revoke_access(accounts_, now.id, context));
  }
  // An administrator chose this address.
  if (runtime::without_case(now.email) != runtime::without_case(before.email)) {
    FLEXI_CO_TRY(co_await accounts_.grant(now.id, now.email, context));
  }
  co_return co_await users_.find(now.id, context);
}

awaitable<Result<User>> UserAdministration::enable(std::string who, CallContext context) {
  UserChanges changes;
  changes.active = true;
  return change(std::move(who), std::move(changes), std::move(context));
}

awaitable<Result<User>> UserAdministration::disable(std::string who, CallContext context) {
  UserChanges changes;
  changes.active = false;
  return change(std::move(who), std::move(changes), std::move(context));
}

awaitable<Result<User>> UserAdministration::remove(std::string who, CallContext context) {
  auto user = co_await find(std::move(who), context);
  if (!user) co_return user.error();
  // An import can give the id to another user.
  FLEXI_CO_TRY(co_await set_roles(std::to_string(user.value().id), std::vector<std::string>(), context));
  auto removed = co_await users_.remove(user.value().id, context);
  if (!removed) co_return removed.error();
  // Without their user they no longer work, so a failure leaves only useless rows.
  (void)co_await accounts_.remove_sessions_and_links(user.value().id, context);
  (void)co_await accounts_.credentials().unlink(user.value().id, std::nullopt, context);
  (void)co_await accounts_.credentials().remove_totp(user.value().id, context);
  co_await record("user_deleted", user.value(), "", context);
  co_return user;
}

awaitable<Result<User>> UserAdministration::reset_password(std::string who, std::string password, CallContext context) {
  auto user = co_await find(std::move(who), context);
  if (!user) co_return user.error();
  const auto& owner = user.value();
  password = new_password(std::move(password));
  if (auto checked = policy_.check(password, {owner.email, owner.first_name, owner.last_name}); !checked) co_return checked.error();
  auto hash = co_await hasher_.hash(std::move(password), context);
  if (!hash) co_return hash.error();
  auto set = co_await users_.set_password_hash(user.value().id, std::move(hash.value()), context);
  if (!set) co_return set.error();
  co_await record("password_reset", owner, "by an administrator", context);
  co_return co_await users_.find(user.value().id, context);
}

awaitable<Result<User>> UserAdministration::grant(std::string who, std::string email, CallContext context) {
  FLEXI_CO_TRY(const auto user, co_await find(std::move(who), context));
  if (runtime::without_case(user.email) != runtime::without_case(email))
    co_return core::conflict("this user has another e-mail address: check it, and name it in email");
  FLEXI_CO_TRY(co_await accounts_.grant(user.id, user.email, context));
  co_await record("address_granted", user, "", context);
  co_return user;
}

awaitable<Result<User>> UserAdministration::reset_totp(std::string who, CallContext context) {
  FLEXI_CO_TRY(const auto user, co_await find(std::move(who), context));
  FLEXI_CO_TRY(const auto account, co_await account_of(user.id, context));
  if (account.state.totp.empty()) co_return user;
  // The lost device may also have a session.
  FLEXI_CO_TRY(co_await revoke_access(accounts_, user.id, context));
  FLEXI_CO_TRY(co_await accounts_.rename(user.id, std::nullopt, std::nullopt, context));
  FLEXI_CO_TRY(co_await clear_otp_guesses(accounts_, user.id, context));
  FLEXI_CO_TRY(co_await accounts_.credentials().remove_totp(user.id, context));
  co_await record("totp_removed", user, "by an administrator", context);
  co_return co_await users_.find(user.id, context);
}

awaitable<Result<core::UserRoles>> UserAdministration::roles_of(std::string who, CallContext context) {
  FLEXI_CO_TRY(const auto user, co_await find(std::move(who), context));
  FLEXI_CO_TRY(const auto account, co_await accounts_.find(user.id, std::string(), context));
  co_return account.state.roles;
}

awaitable<Result<core::UserRoles>> UserAdministration::set_roles(std::string who, std::vector<std::string> names, CallContext context) {
  FLEXI_CO_TRY(const auto roles, core::checked_roles(names));
  FLEXI_CO_TRY(const auto user, co_await find(std::move(who), context));
  FLEXI_CO_TRY(const auto before, co_await accounts_.find(user.id, std::string(), context));
  if (before.state.roles == roles) co_return roles;
  // This only sets updated_at, so that a repeated import sees a changed user and brings back no removed role.
  FLEXI_CO_TRY(co_await accounts_.rename(user.id, std::nullopt, std::nullopt, context));
  FLEXI_CO_TRY(co_await accounts_.set_roles(user.id, roles, context));
  co_await record("roles_changed", user, "from [" + core::join_roles(before.state.roles) + "] to [" + core::join_roles(roles) + "]", context);
  co_return roles;
}

awaitable<Result<bool>> ensure_example_user(core::UserStore& users, CallContext context) {
  auto all = co_await users.list(context);
  if (!all) co_return all.error();
  if (!all.value().empty()) co_return false;
  User user;
  user.email = "admin@example.com";
  user.first_name = "Admin";
  user.last_name = "User";
  user.password_hash = "$2a$12$1zGLuYDDNvATh4RA4avbKuheAMpb1svexSzrQm7up.bnpwQHs0jNe";  // "verysecret"
  auto inserted = co_await users.insert(std::move(user), context);
  if (inserted) co_return true;
  if (inserted.error().kind == core::ErrorKind::conflict) co_return false;  // another process was quicker
  co_return inserted.error();
}

}  // namespace flexi::services::authentication
