// SPDX-License-Identifier: Apache-2.0
#include "transports/running_calls.hpp"

#include <boost/asio/this_coro.hpp>

namespace flexi::transports {

namespace asio = boost::asio;

std::uint64_t RunningCalls::begin(core::Handler& handler, core::Request request, core::CallContext context, Done done) {
  const auto number = ++last_;
  auto& call = calls_.emplace(number, Call{.deadline = context.deadline}).first->second;
  scope_.spawn_cancellable([&](asio::cancellation_signal& signal) {
    call.signal = &signal;
    return run(number, handler, std::move(request), std::move(context), std::move(done));
  });
  return number;
}

asio::awaitable<void> RunningCalls::run(std::uint64_t number, core::Handler& handler, core::Request request,
                                        core::CallContext context, Done done) {
  co_await asio::this_coro::throw_if_cancelled(false);
  std::optional<core::Result<core::Reply>> result;
  try {
    result.emplace(co_await handler.handle(std::move(request), std::move(context)));
  } catch (const std::exception& e) {
    result.emplace(core::internal("internal error", e.what()));
  }
  const auto call = calls_.extract(number).mapped();
  if (call.cancelled != Cancelled::no && !*result) result.emplace(why(call.cancelled, result->error()));
  done(std::move(*result));
}

core::Error RunningCalls::why(Cancelled cancelled, const core::Error& error) {
  auto told = cancelled == Cancelled::stopping ? core::unavailable("the server is stopping")
              : cancelled == Cancelled::left   ? core::cancelled("the caller disconnected")
                                               : core::deadline_exceeded("the request was not answered in time");
  told.sent = core::Sent::maybe;
  told.way = error.way;
  told.id = error.id;
  return told;
}

void RunningCalls::leave(std::uint64_t number) {
  const auto found = calls_.find(number);
  if (found == calls_.end()) return;
  found->second.cancelled = Cancelled::left;
  found->second.signal->emit(asio::cancellation_type::terminal);
}

void RunningCalls::leave_all() {
  // A cancelled call may end, and leave the list, inside the emit.
  for (auto it = calls_.begin(); it != calls_.end();) leave((it++)->first);
}

void RunningCalls::tick(Clock::time_point now, Clock::time_point stop_at) {
  for (auto it = calls_.begin(); it != calls_.end();) {
    auto& call = (it++)->second;
    if (call.cancelled == Cancelled::no && now >= stop_at) call.cancelled = Cancelled::stopping;
    else if (call.cancelled == Cancelled::no && now >= call.deadline) call.cancelled = Cancelled::late;
    if (call.cancelled != Cancelled::no) call.signal->emit(asio::cancellation_type::terminal);
  }
}

}  // namespace flexi::transports
