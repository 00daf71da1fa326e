// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/experimental/channel.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstddef>

#include "core/mailer.hpp"

namespace flexi::mailers::once {

/// A first-come, first-served semaphore. A mail holds a slot from before it is sent until it is recorded as sent,
/// so a crash repeats at most as many mails as there are slots.
/// Lifetime/threads: the executor's thread; outlives its slots
class SendSlots {
 public:
  SendSlots(const boost::asio::any_io_executor& executor, std::size_t count) : taken_(executor, count) {}

  class Slot {
   public:
    explicit Slot(SendSlots& slots) : slots_(slots) {}
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;
    ~Slot() {
      if (held_) slots_.taken_.try_receive([](boost::system::error_code, bool) {});
    }

    /// Returns at once if it is held already.
    core::awaitable<void> acquire() {
      if (!held_) co_await slots_.taken_.async_send(boost::system::error_code(), true, boost::asio::use_awaitable);
      held_ = true;
    }

   private:
    SendSlots& slots_;
    bool held_ = false;
  };

 private:
  boost::asio::experimental::channel<void(boost::system::error_code, bool)> taken_;
};

}  // namespace flexi::mailers::once
