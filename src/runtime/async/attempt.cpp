// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/attempt.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>

namespace flexi::runtime {

namespace asio = boost::asio;
using core::Reply;
using core::Result;

void Attempt::cancel() {
  if (running_) cancel_.emit(asio::cancellation_type::terminal);
}

/// co_spawn copies what a coroutine returns, which a Reply can't be.
core::awaitable<void> Attempt::call(core::Handler* handler, core::Request request, core::CallContext context,
                                    Result<Reply>* result) {
  *result = co_await handler->handle(std::move(request), std::move(context));
  answered_ = true;
}

core::awaitable<Result<Reply>> Attempt::run(core::Handler& handler, core::Request request, core::CallContext context,
                                            std::chrono::seconds patience) {
  running_ = true;
  timed_out_ = answered_ = false;
  timer_.expires_at(context.deadline + patience);
  timer_.async_wait([self = shared_from_this(), number = ++number_](boost::system::error_code ec) {
    if (ec || self->number_ != number || !self->running_) return;
    self->timed_out_ = true;
    self->cancel();
  });
  Result<Reply> result = core::internal("internal error");
  try {
    auto work = call(&handler, std::move(request), std::move(context), &result);
    co_await asio::co_spawn(timer_.get_executor(), std::move(work),
                            asio::bind_cancellation_slot(cancel_.slot(), asio::use_awaitable));
  } catch (const boost::system::system_error& e) {
    result = e.code() == asio::error::operation_aborted
                 ? core::cancelled("the attempt was cancelled")
                 : core::internal("internal error", e.what());
  } catch (const std::exception& e) {
    result = core::internal("internal error", e.what());
  }
  running_ = false;
  timer_.cancel();
  if (result || !timed_out_) co_return result;
  answered_ = false;
  auto late = core::deadline_exceeded("the service did not answer in time", result.error().detail);
  late.sent = core::Sent::maybe;
  co_return late;
}

}  // namespace flexi::runtime
