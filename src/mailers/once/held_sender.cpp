// SPDX-License-Identifier: Apache-2.0
#include "mailers/once/held_sender.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

namespace flexi::mailers::once {

namespace asio = boost::asio;

core::awaitable<core::Result<core::Delivered>> HeldSender::deliver(core::RenderedMail mail, std::int64_t token,
                                                                   SendSlots::Slot& slot, core::CallContext context) {
  using namespace asio::experimental::awaitable_operators;
  auto id = mail.id;
  auto first = co_await (send(std::move(mail), slot, std::move(context)) || hold(std::move(id), token));
  if (first.index() == 0) co_return std::get<0>(std::move(first));
  co_return core::internal("internal error", "a claim outlasted the sending of its mail");
}

core::awaitable<core::Result<core::Delivered>> HeldSender::send(core::RenderedMail mail, SendSlots::Slot& slot,
                                                                core::CallContext context) {
  co_await slot.acquire();
  // Not "too late": the mail's own time has not begun.
  if (context.expired()) co_return core::unavailable("all connections to the SMTP server were in use");
  co_return co_await sender_.deliver(std::move(mail), std::move(context));
}

/// Ends by being cancelled.
core::awaitable<void> HeldSender::hold(core::MessageId id, std::int64_t token) {
  asio::steady_timer pause(co_await asio::this_coro::executor);
  for (;;) {
    pause.expires_after(lease_ / 3);
    co_await pause.async_wait(asio::use_awaitable);
    // Else the next time.
    (void)co_await ledger_.extend(id, token, lease_, core::CallContext::with_timeout(kNoteTimeout));
  }
}

}  // namespace flexi::mailers::once
