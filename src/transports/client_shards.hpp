// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "core/transport.hpp"
#include "runtime/async/completion.hpp"
#include "runtime/async/shards.hpp"

namespace flexi::transports {

/// A client's part on each shard: a call goes by that of the thread which makes it.
/// @tparam Part has executor(), and on its thread call(request, context) and stop(grace)
/// Lifetime/threads: filled before the first call; then any thread
template <class Part>
class ClientShards {
 public:
  void add(std::unique_ptr<Part> part) { parts_.push_back(std::move(part)); }

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) {
    auto& part = *parts_[runtime::Shards::current()];
    const auto here = co_await boost::asio::this_coro::executor;
    try {
      if (here == part.executor()) co_return co_await part.call(std::move(request), std::move(context));
      // From any other thread: over there. The deadline holds there; a cancellation does not cross.
      std::optional<core::Result<core::Reply>> result;
      auto call = call_there(&part, std::move(request), std::move(context), &result);
      co_await boost::asio::co_spawn(part.executor(), std::move(call),
                                     boost::asio::bind_cancellation_slot(boost::asio::cancellation_slot(),
                                                                         boost::asio::use_awaitable));
      co_return std::move(*result);
    } catch (const boost::system::system_error& e) {
      if (e.code() != boost::asio::error::operation_aborted) throw;
      // The caller's coroutine throws when it is cancelled; where the request stood then is not known.
      co_return runtime::cancelled_error(core::Sent::maybe);
    }
  }

  core::awaitable<void> stop(core::StopOptions options) {
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    for (auto& part : parts_) {
      auto stopped = part->stop(options.grace);
      co_await boost::asio::co_spawn(part->executor(), std::move(stopped), boost::asio::use_awaitable);
    }
  }

 private:
  static core::awaitable<void> call_there(Part* part, core::Request request, core::CallContext context,
                                          std::optional<core::Result<core::Reply>>* result) {
    result->emplace(co_await part->call(std::move(request), std::move(context)));
  }

  std::vector<std::unique_ptr<Part>> parts_;
};

}  // namespace flexi::transports
