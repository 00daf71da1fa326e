// SPDX-License-Identifier: Apache-2.0
#include "services/access/due_check.hpp"

#include <fmt/format.h>

#include "core/caller_name.hpp"

namespace flexi::services::access {

namespace {

constexpr std::string_view kDelayedHop = "delayed@-1", kLocallyDelayedHop = "delayed-locally@-1";
/// Shorter than an attempt, which would count as failed if it timed out.
constexpr std::chrono::milliseconds kIdentifyTimeout{5'000};

bool take_mark(std::string& hops, std::string_view mark) {
  if (!hops.starts_with(mark)) return false;
  hops.erase(0, mark.size() + 1);
  return true;
}

core::Error no_longer_allowed(std::string_view caller, std::string_view reason) {
  return core::permission_denied(fmt::format("{} may no longer make this delayed request: {}", caller, reason));
}

}  // namespace

void mark_as_delayed(core::CallContext& context) {
  const auto mark = context.from_this_machine ? kLocallyDelayedHop : kDelayedHop;
  context.hops = context.hops.empty() ? std::string(mark) : fmt::format("{} {}", mark, context.hops);
}

core::awaitable<core::Result<core::Reply>> DueCheck::handle(core::Request request, core::CallContext context) {
  const bool was_local = take_mark(context.hops, kLocallyDelayedHop);
  const bool was_delayed = was_local || take_mark(context.hops, kDelayedHop) || delayed_ == Delayed::all;
  if (!was_delayed || !core::is_user_or_key(context.caller))
    return inner_.handle(std::move(request), std::move(context));
  return check(std::move(request), std::move(context), was_local);
}

core::awaitable<core::Result<core::Reply>> DueCheck::check(core::Request request, core::CallContext context,
                                                           bool was_local) {
  const std::string name(core::caller_name(context.caller));
  auto lookup = core::CallContext::with_timeout(std::min(kIdentifyTimeout, context.remaining() / 2));
  lookup.trace = context.trace;
  const auto identity = co_await credentials_.identify(name, std::move(lookup));
  if (!identity) {
    const auto& error = identity.error();
    if (error.kind == core::ErrorKind::not_found) co_return no_longer_allowed(name, error.message);
    co_return core::unavailable(fmt::format("its caller {} cannot be checked: {}", name, error.message), error.detail);
  }
  // The queue of a destination is named "action@destination". An action that is not configured has no rule yet.
  const auto action = request.action.substr(0, request.action.find('@'));
  if (const auto* rule = policy_().find(action); rule && !rule->admits_anonymous(was_local))
    if (const auto allowed = rule->check(action, *identity.value()); !allowed)
      co_return no_longer_allowed(name, allowed.error().message);
  context.caller = identity.value()->caller;
  co_return co_await inner_.handle(std::move(request), std::move(context));
}

}  // namespace flexi::services::access
