// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <string>

#include "runtime/async/task_scope.hpp"
#include "transports/ws/websocket.hpp"

namespace flexi::transports::ws {

/// Writes messages one after the other; whoever has one does not wait.
/// Lifetime/threads: one thread; its owner lives until it is idle, which it becomes soon after the socket is closed
class Writer {
 public:
  using Clock = std::chrono::steady_clock;

  /// @param changed called whenever the peer has taken a message, or the socket broke
  Writer(WebSocket& socket, runtime::TaskScope& scope, std::function<void()> changed)
      : socket_(socket), scope_(scope), changed_(std::move(changed)) {}

  void say(std::string text) {
    if (broken_) return;
    unsent_ += text.size();
    waiting_.push_back(std::move(text));
    if (!std::exchange(writing_, true)) scope_.spawn(write());
  }
  std::size_t unsent() const { return unsent_; }
  bool idle() const { return !writing_; }
  bool broken() const { return broken_; }
  /// The peer has taken nothing for so long.
  bool stuck(Clock::time_point now, std::chrono::milliseconds time) const {
    return writing_ && now - written_at_ >= time;
  }

 private:
  boost::asio::awaitable<void> write() {
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    while (!waiting_.empty() && !broken_) {
      const auto text = std::move(waiting_.front());
      waiting_.pop_front();
      written_at_ = Clock::now();
      boost::system::error_code ec;
      co_await socket_.async_write(boost::asio::buffer(text),
                                   boost::asio::redirect_error(boost::asio::use_awaitable, ec));
      broken_ = ec.failed();
      unsent_ -= text.size();
      if (waiting_.empty() || broken_) writing_ = false;
      changed_();
    }
  }

  WebSocket& socket_;
  runtime::TaskScope& scope_;
  const std::function<void()> changed_;
  std::deque<std::string> waiting_;
  std::size_t unsent_ = 0;
  Clock::time_point written_at_{};
  bool writing_ = false, broken_ = false;
};

}  // namespace flexi::transports::ws
