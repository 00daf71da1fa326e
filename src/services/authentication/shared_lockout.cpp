// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/shared_lockout.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "runtime/text/unicode.hpp"
#include "services/authentication/password_stamp.hpp"
#include "services/authentication/secrets.hpp"

namespace flexi::services::authentication {

core::awaitable<SharedLockout::Attempt> SharedLockout::begin(std::string email, std::string password_hash,
                                                             std::string client, core::CallContext context) {
  // Hashed, because what is nobody's address may be a password in the wrong field.
  const auto account = hex_digest(password_stamp(password_hash) + runtime::without_case(email));
  // It polls, because each try must read the count that other processes share.
  constexpr std::chrono::milliseconds kFirstPause{5}, kLongestPause{100};
  for (auto pause = kFirstPause;; pause = std::min(2 * pause, kLongestPause)) {
    auto attempt = co_await try_begin(account, client, context);
    if (!attempt.local.must_wait() || context.expired()) co_return attempt;
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, pause);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
}

core::awaitable<SharedLockout::Attempt> SharedLockout::try_begin(std::string account, std::string client,
                                                                 core::CallContext context) {
  auto key = "login:" + hex_digest(account + network_of(client));
  std::optional<Lockout::SharedCount> shared;
  if (options_.free_failures > 0) {
    const auto asked_at = parts_.now();
    if (const auto tally = co_await parts_.accounts.find_tally(key, context)) {
      const auto age = std::chrono::system_clock::now() - tally.value().last_at;
      shared = Lockout::SharedCount{
          .failures = tally.value().count,
          .age = std::max(std::chrono::floor<std::chrono::milliseconds>(age), std::chrono::milliseconds(0)),
          .asked_at = asked_at};
    }
  }
  co_return Attempt{.local = lockout_.begin(account, client, shared),
                    .key = std::move(key),
                    .stored_failures = shared ? shared->failures : 0};
}

core::awaitable<void> SharedLockout::succeeded(Attempt attempt, core::CallContext context) {
  // If this fails, the count expires.
  if (attempt.stored_failures > 0) (void)co_await parts_.accounts.remove_tally(attempt.key, context);
  attempt.local.succeeded();
}

core::awaitable<std::optional<std::chrono::milliseconds>> SharedLockout::failed(Attempt attempt) {
  if (options_.free_failures == 0) co_return std::nullopt;
  // Counted here first, and without the caller's deadline, so that no caller can keep a guess from being counted.
  const auto delay = attempt.local.failed();
  const auto expires_at =
      std::chrono::system_clock::now() + delay.value_or(std::chrono::milliseconds(0)) + options_.max_delay;
  // A refused attempt must not prolong the wait, but it must take as long as any other failure. So it makes the same
  // write, to a count that decides nothing.
  const auto key = attempt.refused() ? attempt.key + ":refused" : attempt.key;
  const auto stored = co_await parts_.accounts.count(key, expires_at, core::AccountStore::Window::sliding,
                                                     core::CallContext::with_timeout(std::chrono::seconds(5)));
  if (stored) {
    attempt.local.shared();
    has_warned_ = false;
  } else if (!has_warned_.exchange(true)) {
    parts_.log.warning("failed logins cannot be stored, so each process counts them alone",
                       {{"error", stored.error().message}, {"detail", stored.error().detail}});
  }
  co_return delay;
}

}  // namespace flexi::services::authentication
