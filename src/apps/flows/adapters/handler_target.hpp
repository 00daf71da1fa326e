// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "core/transport.hpp"
#include "pipeline/spec.hpp"
#include "runtime/async/attempt.hpp"
#include "runtime/async/task_scope.hpp"

namespace flexi::apps {

/// Lets the pipeline's threads call handlers, which run as coroutines on a shard.
/// Lifetime/threads: any thread; stop() after all of its targets are destroyed
class HandlerTargets {
 public:
  HandlerTargets(boost::asio::any_io_executor executor, runtime::LogSink& log)
      : scope_(std::move(executor), "flow requests", log) {}

  /// The client is stopped once the target is destroyed and its requests have ended.
  std::shared_ptr<pipeline::RequestTarget> for_client(std::unique_ptr<core::Client> client);
  /// @param find asked for every request; null: there is no handler at the moment
  std::shared_ptr<pipeline::RequestTarget> for_handler(std::function<core::Handler*()> find);

  /// Cancels the requests in flight. On the executor's thread.
  core::awaitable<void> stop();

 private:
  class Target;
  core::awaitable<void> call(std::shared_ptr<Target> target, core::Request request, core::CallContext context,
                             pipeline::RequestTarget::Done done);

  runtime::TaskScope scope_;
  std::set<std::shared_ptr<runtime::Attempt>> running_;
  std::atomic<std::size_t> targets_ = 0;
  bool stopping_ = false;
};

}  // namespace flexi::apps
