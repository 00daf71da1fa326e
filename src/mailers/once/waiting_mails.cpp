// SPDX-License-Identifier: Apache-2.0
#include "mailers/once/waiting_mails.hpp"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace flexi::mailers::once {

namespace asio = boost::asio;
using core::awaitable, core::CallContext, core::RefusedRecipients, core::WaitingMail;

void WaitingMails::stop() {
  stopping_ = true;
  pause_.cancel();
}

awaitable<void> WaitingMails::run() {
  while (!stopping_) {
    auto next = co_await ledger_.next_waiting(options_.lease, CallContext::with_timeout(kNoteTimeout));
    if (next && next.value()) {
      co_await try_again(std::move(*next.value()));
      continue;
    }
    if (stopping_) break;
    pause_.expires_after(options_.look);
    boost::system::error_code woken;
    co_await pause_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }
}

std::chrono::milliseconds WaitingMails::next_try(std::chrono::milliseconds age) const {
  return std::min(std::max(age, options_.retry), options_.max_retry);
}

awaitable<void> WaitingMails::try_again(WaitingMail mail) {
  SendSlots::Slot slot(slots_);
  RefusedRecipients left;
  for (auto& one : mail.refused) {
    if (!one.waiting) {
      left.push_back(std::move(one));
      continue;
    }
    core::RenderedMail again{.id = mail.id, .from = mail.from, .to = {one.address}, .mime = mail.mime};
    const auto result = co_await sender_.deliver(std::move(again), mail.token, slot, CallContext{});
    if (!result) left.push_back(judge(mail, std::move(one.address), result.error()));
  }
  for (;;) {
    auto noted =
        co_await ledger_.waited(mail.id, mail.token, left, next_try(mail.age), CallContext::with_timeout(kNoteTimeout));
    if (noted || stopping_) break;
    pause_.expires_after(options_.note_retry);
    boost::system::error_code woken;
    co_await pause_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }
}

/// Whether he waits on.
core::RefusedRecipient WaitingMails::judge(const WaitingMail& mail, std::string address,
                                           const core::Error& error) const {
  core::RefusedRecipient one{std::move(address), error.message,
                             error.kind != core::ErrorKind::invalid_argument && mail.age < options_.give_up};
  if (!one.waiting)
    log_.warning(kMissedOut, {{"mail", mail.id.str()}, {"recipient", one.address}, {"answer", one.answer}});
  return one;
}

}  // namespace flexi::mailers::once
