// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <mutex>

#include "apps/flows/handler_target.hpp"

namespace flexi::apps {

/// How the destinations `log:` and `mail:` reach the logger and the mail service. Until open(), and after stop(), they are unavailable.
/// Lifetime/threads: any thread; outlives those destinations; stop() on the executor's thread
class OwnServices final : public core::Handler {
 public:
  OwnServices(boost::asio::any_io_executor executor, runtime::LogSink& log);

  /// Either may be null.
  void open(core::Handler* logger, core::Handler* mail) { logger_ = logger, mail_ = mail; }
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// As RequestTarget::send().
  void send(core::Request request, core::CallContext context, pipeline::RequestTarget::Done done);
  core::awaitable<void> stop();

 private:
  std::atomic<core::Handler*> logger_ = nullptr, mail_ = nullptr;
  HandlerTargets targets_;
  std::mutex mutex_;
  std::shared_ptr<pipeline::RequestTarget> target_;
};

}  // namespace flexi::apps
