// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "core/handler.hpp"

namespace flexi::services::broker {

/// Stands before what a token opens: administration, and the actions that are protected. Whose token it is, and whether he may still log
/// in, the authentication service says each time: a token of somebody who was disabled is worth nothing from that moment on.
/// Lifetime/threads: any thread; all that it is given outlives it
class TokenGate final : public core::Handler {
 public:
  using ActionTest = std::function<bool(const std::string& action)>;
  /// @param accounts answers "me.get"
  /// @param is_protected says so of an action of the user's own
  /// @param is_protected_remotely likewise, but only for callers on other machines; null: no action is
  TokenGate(core::Handler& inner, core::Handler& accounts, ActionTest is_protected, ActionTest is_protected_remotely = nullptr)
      : inner_(inner), accounts_(accounts), is_protected_(std::move(is_protected)), is_protected_remotely_(std::move(is_protected_remotely)) {}

  /// @return unauthenticated where a token is missing or not valid; permission_denied where it is no administrator's; else as `inner`
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

 private:
  bool needs_token(const std::string& action, const core::CallContext& context) const;
  core::awaitable<core::Result<core::Reply>> admit(core::Request request, core::CallContext context);
  core::Handler& inner_;
  core::Handler& accounts_;
  const ActionTest is_protected_, is_protected_remotely_;
};

}  // namespace flexi::services::broker
