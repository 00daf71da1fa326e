// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/key_store.hpp"

namespace flexi::services::authentication {

/// Answers "keys.list", "keys.create", "keys.update" and "keys.revoke", whose caller must be an administrator.
/// A key has 192 random bits, so one SHA-256 protects it as well as a slow hash would.
/// Lifetime/threads: any thread; the store outlives it
class ApiKeys final : public core::Handler {
 public:
  /// @param store null: the users' database cannot store keys
  explicit ApiKeys(core::KeyStore* store) : store_(store) {}

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// @return the key's name and actions; unauthenticated if it is unknown
  core::awaitable<core::Result<core::Reply>> identify(std::string secret, core::CallContext context);
  /// @return the same by its name; not_found if it is unknown
  core::awaitable<core::Result<core::Reply>> describe(std::string name, core::CallContext context);

 private:
  core::awaitable<core::Result<core::Reply>> list(core::CallContext context);
  core::awaitable<core::Result<core::Reply>> create(core::ApiKey key, core::CallContext context);
  core::awaitable<core::Result<core::Reply>> update(core::ApiKey key, core::CallContext context);
  core::awaitable<core::Result<core::Reply>> revoke(std::string name, core::CallContext context);

  core::KeyStore* store_;
};

}  // namespace flexi::services::authentication
