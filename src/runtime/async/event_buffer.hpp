// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "core/reply.hpp"

namespace flexi::runtime {

struct EventBufferLimits {
  std::size_t events = 1000;
  std::size_t bytes = std::size_t{4} << 20;
};

/// What waits for one reader of an event stream. One that is too slow loses its oldest events and is told how many: {"dropped":n}.
/// Lifetime/threads: any thread; one reader; outlives its wait
class EventBuffer {
 public:
  explicit EventBuffer(EventBufferLimits limits) : limits_(limits) {}

  /// @param event may wait for other readers, too
  void push(std::shared_ptr<const std::string> event);
  /// Nothing more comes: behind what waits the reader finds the end.
  /// @param failure what it finds there instead
  void close(std::optional<core::Error> failure = {});
  /// As core::EventStream::next().
  core::awaitable<core::Result<std::optional<std::string>>> next(core::CallContext context);

 private:
  using Event = core::Result<std::optional<std::string>>;
  std::optional<Event> take_or_wait(const std::shared_ptr<boost::asio::steady_timer>& waiter);
  void stop_waiting();
  void wake();

  const EventBufferLimits limits_;
  std::mutex mutex_;
  std::deque<std::shared_ptr<const std::string>> events_;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
  bool closed_ = false;
  std::optional<core::Error> failure_;
  std::shared_ptr<boost::asio::steady_timer> waiter_;  ///< of a reader that waits
};

}  // namespace flexi::runtime
