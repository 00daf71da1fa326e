// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

#include "core/handler.hpp"
#include "services/access/policy.hpp"

namespace flexi::services::access {

/// Verifies tokens and API keys with the authentication service. A token is verified each time, and a valid key is
/// cached.
/// Lifetime/threads: any thread
class Credentials {
 public:
  using Clock = std::chrono::steady_clock;
  using Verified = std::shared_ptr<const Identity>;  ///< shared with the cache
  /// A revoked key works for at most this long. After half of it, one request verifies the key again while the others
  /// use the cache.
  static constexpr std::chrono::milliseconds kKeyLifetime{5'000};

  /// @param accounts answers "me.get", and outlives this; null: this process cannot reach the authentication service
  explicit Credentials(core::Handler* accounts, std::function<Clock::time_point()> now = Clock::now)
      : accounts_(accounts), now_(std::move(now)) {}

  /// Null: call verify().
  Verified cached(const std::string& key);
  /// @return unauthenticated if it is not valid; any other error if that is unknown
  core::awaitable<core::Result<Verified>> verify(std::string bearer, core::CallContext context);
  /// What a user or key that was verified earlier is now. It needs no credential, and uses no cache.
  /// @param caller as CallContext::caller
  /// @return not_found if the user is deleted or disabled, or the key revoked; any other error if that is unknown
  core::awaitable<core::Result<Verified>> identify(std::string caller, core::CallContext context);
  /// Makes a revocation take effect in this process at once.
  void forget_keys();

 private:
  struct Entry {
    Verified identity;
    Clock::time_point asked_at;
    bool is_refreshing = false;
  };
  core::Result<Verified> update_cache(const std::string& key, core::Result<Verified> result,
                                      Clock::time_point asked_at);

  core::Handler* const accounts_;
  const std::function<Clock::time_point()> now_;
  std::mutex mutex_;
  std::unordered_map<std::string, Entry> keys_;  ///< only keys that an administrator created, which bounds it
  Clock::time_point forgotten_at_{};
};

/// Adds the field "token" to the parameters of "me.…", unless they have one.
void add_token_field(core::Json& params, const std::string& token);

}  // namespace flexi::services::access
