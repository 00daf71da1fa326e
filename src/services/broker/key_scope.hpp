// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/handler.hpp"

namespace flexi::services::broker {

/// The id of a user's or an API key's idempotency key: "~user:17~order-1". Where that is too long, or the caller's name
/// is ambiguous in it, it is "~user:~<digest of both>". These ids are stored, so they must never change.
core::MessageId scoped_id(std::string_view key, std::string_view caller);

/// Scopes the idempotency keys of users and API keys, who are not yet verified when the ingress assigns the id, and
/// names the new id in the result.
/// Lifetime/threads: any thread; `inner` outlives it
class KeyScope final : public core::Handler {
 public:
  explicit KeyScope(core::Handler& inner) : inner_(inner) {}
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

 private:
  core::awaitable<core::Result<core::Reply>> handle_scoped(core::Request request, core::CallContext context);
  core::Handler& inner_;
};

}  // namespace flexi::services::broker
