// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/event_buffer.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

namespace flexi::runtime {

namespace asio = boost::asio;

void EventBuffer::push(std::shared_ptr<const std::string> event) {
  std::lock_guard lock(mutex_);
  bytes_ += event->size();
  events_.push_back(std::move(event));
  while (events_.size() > limits_.events || (bytes_ > limits_.bytes && events_.size() > 1)) {
    bytes_ -= events_.front()->size();
    events_.pop_front();
    ++dropped_;
  }
  wake();
}

void EventBuffer::close(std::optional<core::Error> failure) {
  std::lock_guard lock(mutex_);
  if (closed_) return;
  closed_ = true;
  failure_ = std::move(failure);
  wake();
}

void EventBuffer::wake() {
  if (!waiter_) return;
  // On the reader's thread: a timer is nobody else's to touch.
  asio::post(waiter_->get_executor(), [waiter = waiter_] { waiter->cancel(); });
  waiter_.reset();
}

/// The next event, or the end; where there is neither, `waiter` is cancelled when there is.
std::optional<EventBuffer::Event> EventBuffer::take_or_wait(const std::shared_ptr<asio::steady_timer>& waiter) {
  std::lock_guard lock(mutex_);
  if (dropped_ > 0) return Event(std::optional("{\"dropped\":" + std::to_string(std::exchange(dropped_, 0)) + "}"));
  if (!events_.empty()) {
    auto text = std::move(events_.front());
    events_.pop_front();
    bytes_ -= text->size();
    return Event(std::optional(*text));
  }
  if (closed_) return failure_ ? Event(*failure_) : Event(std::optional<std::string>());
  waiter_ = waiter;
  return std::nullopt;
}

void EventBuffer::stop_waiting() {
  std::lock_guard lock(mutex_);
  waiter_.reset();
}

core::awaitable<core::Result<std::optional<std::string>>> EventBuffer::next(core::CallContext context) {
  auto timer = std::make_shared<asio::steady_timer>(co_await asio::this_coro::executor, context.deadline);
  for (;;) {
    if (auto taken = take_or_wait(timer)) co_return std::move(*taken);
    boost::system::error_code ended;
    if (!context.expired()) co_await timer->async_wait(asio::redirect_error(asio::use_awaitable, ended));
    stop_waiting();
    auto cancellation = co_await asio::this_coro::cancellation_state;
    if (cancellation.cancelled() != asio::cancellation_type::none) co_return core::cancelled("the reader disconnected");
    if (context.expired()) co_return core::deadline_exceeded("no event came in time");
  }
}

}  // namespace flexi::runtime
