// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "services/access/credentials.hpp"

namespace flexi::services::access {

/// Ends a tail once the credential that opened it is revoked, has expired or has lost its rights. It is verified before
/// an event, at most once a second.
/// Lifetime/threads: as EventStream; `credentials` outlives it
class VerifiedStream final : public core::EventStream {
 public:
  VerifiedStream(std::unique_ptr<core::EventStream> inner, Credentials& credentials, std::string bearer)
      : inner_(std::move(inner)), credentials_(credentials), bearer_(std::move(bearer)) {}

  core::awaitable<core::Result<std::optional<std::string>>> next(core::CallContext context) override {
    using namespace std::chrono_literals;
    auto event = co_await inner_->next(std::move(context));
    const auto now = Credentials::Clock::now();
    if (!event || now < verified_at_ + 1s) co_return event;
    const auto identity = co_await credentials_.verify(bearer_, core::CallContext::with_timeout(5s));
    // A transport takes deadline_exceeded for a quiet stream, and would skip the event.
    if (!identity)
      co_return core::is_transient(identity.error().kind)
          ? core::unavailable(identity.error().message)
          : identity.error();
    if (!identity.value()->is_key && !identity.value()->is_administrator)
      co_return core::permission_denied("administration is not open to this user");
    if (identity.value()->is_key && !identity.value()->actions.contains(core::actions::kLogsTail))
      co_return core::permission_denied("this key may no longer call logs.tail");
    verified_at_ = now;
    co_return event;
  }

 private:
  const std::unique_ptr<core::EventStream> inner_;
  Credentials& credentials_;
  const std::string bearer_;
  Credentials::Clock::time_point verified_at_{};
};

}  // namespace flexi::services::access
