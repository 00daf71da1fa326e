// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue does not tell a delayed request from a retried one, so the gate marks it.
//
// Format: the first hop is "delayed@-1", or "delayed-locally@-1" for a caller on this machine. Every queue keeps the
// hops, and receipts and earlier releases leave out a hop with that time. The caller's token is never stored.

#include <functional>

#include "core/handler.hpp"
#include "services/access/credentials.hpp"
#include "services/access/policy.hpp"

namespace flexi::services::access {

/// Marks the delayed request of a user or a key.
void mark_as_delayed(core::CallContext& context);

/// Sits after a queue. When a delayed request is due, it applies the present policy to its user or key as that is now,
/// and passes the request on with the user's present address and roles.
/// Lifetime/threads: any thread; all that it is given outlives it
class DueCheck final : public core::Handler {
 public:
  enum class Delayed { marked, all };

  /// @param delayed which of the queue's requests were delayed
  DueCheck(core::Handler& inner, std::function<const Policy&()> policy, Credentials& credentials, Delayed delayed)
      : inner_(inner), policy_(std::move(policy)), credentials_(credentials), delayed_(delayed) {}

  /// @return permission_denied, which makes a dead letter, if the caller may no longer call; unavailable, which uses up
  /// no attempt, while that is unknown; otherwise as `inner`
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

 private:
  core::awaitable<core::Result<core::Reply>> check(core::Request request, core::CallContext context, bool was_local);

  core::Handler& inner_;
  const std::function<const Policy&()> policy_;
  Credentials& credentials_;
  const Delayed delayed_;
};

}  // namespace flexi::services::access
