// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/handler.hpp"

namespace flexi::runtime {

/// Calls a handler, time after time; each call may be broken off, by its time or by its owner.
/// Lifetime/threads: one executor's thread
class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  explicit Attempt(const boost::asio::any_io_executor& executor) : timer_(executor) {}

  /// @param patience how long after its deadline it is broken off
  core::awaitable<core::Result<core::Reply>> run(core::Handler& handler, core::Request request,
                                                 core::CallContext context, std::chrono::seconds patience = {});
  void cancel();
  /// Whether the last result is the handler's own word.
  bool answered() const { return answered_; }

 private:
  core::awaitable<void> call(core::Handler* handler, core::Request request, core::CallContext context,
                             core::Result<core::Reply>* result);

  boost::asio::steady_timer timer_;
  boost::asio::cancellation_signal cancel_;
  std::uint64_t number_ = 0;
  bool running_ = false, timed_out_ = false, answered_ = false;
};

}  // namespace flexi::runtime
