// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "core/diagnostics.hpp"
#include "core/error_codes.hpp"
#include "core/handler.hpp"

namespace flexi::apps {

/// Sits between a queue and the listener. A message whose action or destination is no longer configured fails as it
/// would in an outage, so the queue keeps it instead of making it a dead letter.
/// Lifetime/threads: any thread, after forward_to()
class ConfiguredActions final : public core::Handler, public core::Reporter {
 public:
  /// By the name under which a message is queued: the action or destination that takes it.
  using Names = std::map<std::string, std::string>;

  void forward_to(core::Handler& listener) { listener_ = &listener; }
  void replace(Names names) {
    std::lock_guard lock(mutex_);
    names_ = std::move(names);
  }

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    if (core::find_action(request.action)) return listener_->handle(std::move(request), std::move(context));
    return handle_custom(std::move(request), std::move(context));
  }

 private:
  std::optional<std::string> find(const std::string& name) const {
    std::lock_guard lock(mutex_);
    const auto found = names_.find(name);
    return found == names_.end() ? std::nullopt : std::optional(found->second);
  }

  core::awaitable<core::Result<core::Reply>> handle_custom(core::Request request, core::CallContext context) {
    const auto name = request.action;
    if (auto configured = find(name)) {
      request.action = std::move(*configured);
      auto result = co_await listener_->handle(std::move(request), std::move(context));
      // A reload replaces the listener's routes just before these names.
      if (result || result.error().answered || result.error().code != core::kNoService) co_return result;
    } else {
      diagnostics().report("queue-not-served"_code, "the queued messages of " + name + " have no receiver",
                           "restore its former settings, or give the action that has its url renamed_from");
    }
    co_return core::unavailable(name + " is not configured as it was; its messages wait until it is added again");
  }

  core::Handler* listener_ = nullptr;
  mutable std::mutex mutex_;
  Names names_;
};

}  // namespace flexi::apps
