// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/completion.hpp"

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace flexi::runtime {

namespace asio = boost::asio;

void CompletionBase::wake() {
  over_ = true;
  if (!handler_) return;  // it has not suspended yet, and will not
  auto handler = std::move(handler_);
  handler_ = nullptr;
  if (slot_.is_connected()) slot_.clear();
  std::move(handler)();
}

void CompletionBase::settle() {
  if (over_) return;  // the waiter has left
  answered_ = true;
  wake();
}

void CompletionBase::post_settle() {
  asio::post(executor_, [self = shared_from_this()] { self->settle(); });
}

asio::awaitable<void> CompletionBase::wait(std::shared_ptr<CompletionBase> self) {
  auto initiate = [](auto handler, std::shared_ptr<CompletionBase> waiter) {
    if (waiter->over_) {  // answered by who was asked to
      asio::post(waiter->executor_, [waiter, handler = std::move(handler)]() mutable { std::move(handler)(); });
      return;
    }
    waiter->slot_ = asio::get_associated_cancellation_slot(handler);
    // Asio 1.81's assignment never returns.
    asio::any_completion_handler<void()>(std::move(handler)).swap(waiter->handler_);
    if (!waiter->slot_.is_connected()) return;
    waiter->slot_.assign([weak = std::weak_ptr(waiter)](asio::cancellation_type) {
      // Waking it inside the emitting call would destroy the slot's handler while it runs.
      if (auto left = weak.lock())
        asio::post(left->executor_, [left] {
          if (left->waiting()) left->wake();
        });
    });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void()>(initiate, asio::use_awaitable, std::move(self));
}

}  // namespace flexi::runtime
