// SPDX-License-Identifier: Apache-2.0
#include "apps/server/delayed_messages.hpp"

namespace flexi::apps {

using core::Result;

Result<void> DelayedMessages::start(core::Handler& due) {
  FLEXI_TRY(consumer_, delays_.serve(due));
  return core::ok();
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

core::awaitable<void> DelayedMessages::stop(core::StopOptions options) {
  if (consumer_) co_await consumer_->stop(options);
}

}  // namespace flexi::apps
