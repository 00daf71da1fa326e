// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "queues/embedded/queue_state.hpp"

namespace flexi::queues::embedded {

/// Checks and commits messages, and lets callers of `stored` wait.
class Publisher {
 public:
  explicit Publisher(QueueState& state) : state_(state) {}
  /// @param consumed whether a consumer runs: without one nobody would answer `stored`
  core::awaitable<core::Result<core::Reply>> publish(core::Request request, core::CallContext context, bool consumed);

 private:
  core::Result<Message> message_of(core::Request& request, const core::CallContext& context) const;
  core::Result<void> reserve(Quotas::Usage& usage, std::int64_t bytes);
  QueueState& state_;
};

}  // namespace flexi::queues::embedded
