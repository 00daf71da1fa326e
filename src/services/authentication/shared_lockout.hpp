// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "services/authentication/authentication_parts.hpp"

namespace flexi::services::authentication {

/// A Lockout whose counts are in the account store, so that replicas share them and a restart keeps them. While the
/// store cannot be written, each process counts alone.
/// A count belongs to the account's current password, so a new password ends the lockout, whichever program sets it.
/// Lifetime/threads: any thread; `parts` outlives it, and it outlives its attempts
class SharedLockout {
 public:
  SharedLockout(const AuthenticationParts& parts, const LockoutOptions& options)
      : parts_(parts), options_(options), lockout_(options, parts.metrics, parts.now) {}

  struct Attempt {
    Lockout::Attempt local;
    std::string key;
    std::int64_t stored_failures = 0;
    bool refused() const { return local.refused(); }
  };

  /// Waits for its turn, within the deadline, while other attempts for the same account and client are under way.
  /// @param password_hash empty for an unknown user
  /// @param client        as for Lockout::begin()
  core::awaitable<Attempt> begin(std::string email, std::string password_hash, std::string client,
                                 core::CallContext context);
  core::awaitable<void> succeeded(Attempt attempt, core::CallContext context);
  /// @return the delay that begins with this failure, if one does
  core::awaitable<std::optional<std::chrono::milliseconds>> failed(Attempt attempt);

 private:
  core::awaitable<Attempt> try_begin(std::string account, std::string client, core::CallContext context);

  const AuthenticationParts& parts_;
  const LockoutOptions options_;
  Lockout lockout_;
  std::atomic<bool> has_warned_ = false;  ///< since the last count that was stored
};

}  // namespace flexi::services::authentication
