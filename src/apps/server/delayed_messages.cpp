// SPDX-License-Identifier: Apache-2.0
#include "apps/server/delayed_messages.hpp"

namespace flexi::apps {

using core::Result;

Result<std::unique_ptr<DelayedMessages>> DelayedMessages::open(queues::embedded::EmbeddedQueue& delays,
                                                               core::Handler& onwards) {
  std::unique_ptr<DelayedMessages> made(new DelayedMessages(delays, onwards));
  FLEXI_TRY(made->consumer_, delays.serve(made->release_));
  return made;
}

core::awaitable<Result<core::Reply>> DelayedMessages::handle(core::Request request, core::CallContext context) {
  if (request.deliver_at == core::Timestamp{}) return onwards_.handle(std::move(request), std::move(context));
  return delays_.publish(std::move(request), std::move(context));
}

core::awaitable<Result<std::optional<core::Receipt>>> DelayedMessages::find_receipt(core::MessageId id,
                                                                                    core::CallContext context) {
  auto found = co_await delays_.find_receipt(std::move(id), std::move(context));
  // What it calls stored has gone on to RabbitMQ.
  if (found && found.value() && found.value()->state == core::Receipt::State::stored)
    co_return std::optional<core::Receipt>();
  co_return found;
}

core::awaitable<void> DelayedMessages::stop(core::StopOptions options) { co_await consumer_->stop(options); }

}  // namespace flexi::apps
