// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "core/handler.hpp"
#include "services/access/credentials.hpp"
#include "services/access/delay_quota.hpp"
#include "services/access/policy.hpp"
#include "services/access/refusals.hpp"

namespace flexi::services::access {

/// Applies the policy to every request from an ingress, and replaces its credential by the verified
/// CallContext::caller.
/// Lifetime/threads: any thread; all that it is given outlives it
class Gate final : public core::Handler {
 public:
  /// The policy in force, which a reload replaces.
  using CurrentPolicy = std::function<const Policy&()>;

  Gate(core::Handler& inner, CurrentPolicy policy, Credentials& credentials, Refusals& refusals, DelayQuota& delays)
      : inner_(inner), policy_(std::move(policy)), credentials_(credentials), refusals_(refusals), delays_(delays) {}

  /// @return unauthenticated if a credential is missing or invalid; permission_denied if it does not suffice; otherwise
  /// as `inner`
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

 private:
  using Answer = core::awaitable<core::Result<core::Reply>>;
  const Rule& rule_of(const core::Request& request) const;
  Answer verify(core::Request request, core::CallContext context, std::string bearer, bool is_optional);
  Answer authorize(core::Request&& request, core::CallContext&& context, const Identity& identity);
  /// @param is_trusted the caller is a key or an administrator
  Answer admit(core::Request&& request, core::CallContext&& context, bool is_trusted);
  Answer delay_within_quota(core::Request request, core::CallContext context, std::int64_t limit);
  Answer forward(core::Request&& request, core::CallContext&& context);
  Answer log_in_as_example(core::Request request, core::CallContext context);
  Answer change_key(core::Request request, core::CallContext context);
  Answer refuse(const core::Request& request, core::Error error);

  core::Handler& inner_;
  const CurrentPolicy policy_;
  Credentials& credentials_;
  Refusals& refusals_;
  DelayQuota& delays_;
};

}  // namespace flexi::services::access
