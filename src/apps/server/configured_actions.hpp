// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>
#include <set>
#include <string>

#include "core/error_codes.hpp"
#include "core/handler.hpp"

namespace flexi::apps {

/// Sits between a queue and the listener. A message whose action or destination is no longer configured fails as it
/// would in an outage, so the queue keeps it instead of making it a dead letter.
/// Lifetime/threads: any thread, after forward_to()
class ConfiguredActions final : public core::Handler {
 public:
  void forward_to(core::Handler& listener) { listener_ = &listener; }
  void replace(std::set<std::string> names) {
    std::lock_guard lock(mutex_);
    names_ = std::move(names);
  }

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    if (core::find_action(request.action)) return listener_->handle(std::move(request), std::move(context));
    return handle_custom(std::move(request), std::move(context));
  }

 private:
  bool contains(const std::string& name) const {
    std::lock_guard lock(mutex_);
    return names_.contains(name);
  }

  core::awaitable<core::Result<core::Reply>> handle_custom(core::Request request, core::CallContext context) {
    const auto name = request.action;
    if (contains(name)) {
      auto result = co_await listener_->handle(std::move(request), std::move(context));
      // A reload replaces the listener's routes just before these names.
      if (result || result.error().answered || result.error().code != core::kNoService) co_return result;
    }
    co_return core::unavailable(name + " is not configured; its messages wait until it is added again");
  }

  core::Handler* listener_ = nullptr;
  mutable std::mutex mutex_;
  std::set<std::string> names_;
};

}  // namespace flexi::apps
