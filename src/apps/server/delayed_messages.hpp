// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "core/receipt.hpp"
#include "queues/embedded/embedded_queue.hpp"

namespace flexi::apps {

/// Messages for later where RabbitMQ is the queue: until then they wait in an embedded one of the broker's, on its own
/// disk.
/// Lifetime/threads: any thread; stop() before the queues that it stands between
class DelayedMessages final : public core::Handler, public core::ReceiptSource {
 public:
  /// @param delays  keeps them
  /// @param onwards takes all others, and these when their time has come
  DelayedMessages(queues::embedded::EmbeddedQueue& delays, core::Handler& onwards)
      : delays_(delays), onwards_(onwards), release_(onwards) {}

  /// Passes a message on whose time has come.
  core::Handler& release() { return release_; }
  /// @param due gets each such message, and calls release()
  core::Result<void> start(core::Handler& due);

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// Of those that still wait here.
  core::awaitable<core::Result<std::optional<core::Receipt>>> find_receipt(core::MessageId id,
                                                                           core::CallContext context) override;
  core::awaitable<void> stop(core::StopOptions options);

 private:
  /// Behind the delay.
  class Release final : public core::Handler {
   public:
    explicit Release(core::Handler& onwards) : onwards_(onwards) {}
    core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
      request.ack = core::Ack::accepted;
      return onwards_.handle(std::move(request), std::move(context));
    }

   private:
    core::Handler& onwards_;
  };

  queues::embedded::EmbeddedQueue& delays_;
  core::Handler& onwards_;
  Release release_;
  std::unique_ptr<core::Server> consumer_;
};

}  // namespace flexi::apps
