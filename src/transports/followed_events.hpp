// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "runtime/async/event_buffer.hpp"

namespace flexi::transports {

/// The events of a call, for its reader and for the connection that they come by.
struct FollowedEvents {
  runtime::EventBuffer buffer{{}};
  std::atomic<bool> left{false};  ///< nobody reads them any more
};

class EventReader final : public core::EventStream {
 public:
  explicit EventReader(std::shared_ptr<FollowedEvents> events) : events_(std::move(events)) {}
  ~EventReader() override { events_->left = true; }
  core::awaitable<core::Result<std::optional<std::string>>> next(core::CallContext context) override {
    return events_->buffer.next(std::move(context));
  }

 private:
  const std::shared_ptr<FollowedEvents> events_;
};

}  // namespace flexi::transports
