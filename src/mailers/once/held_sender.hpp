// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "core/mailer.hpp"
#include "core/sent_mails.hpp"
#include "mailers/once/send_slots.hpp"

namespace flexi::mailers::once {

/// For one question to the ledger that no caller's deadline bounds.
constexpr std::chrono::milliseconds kNoteTimeout(5000);

/// Sends claimed mails, and holds each claim for as long as that takes: a server may look at a mail for minutes.
/// Lifetime/threads: the thread of the slots; sender and ledger outlive it
class HeldSender {
 public:
  HeldSender(core::Mailer& sender, core::SentMails& ledger, std::chrono::milliseconds lease)
      : sender_(sender), ledger_(ledger), lease_(lease) {}

  /// @param slot acquired here; the caller keeps it until the outcome is recorded
  /// @return what the sender gives
  core::awaitable<core::Result<core::Delivered>> deliver(core::RenderedMail mail, std::int64_t token,
                                                         SendSlots::Slot& slot, core::CallContext context);

 private:
  core::awaitable<core::Result<core::Delivered>> send(core::RenderedMail mail, SendSlots::Slot& slot,
                                                      core::CallContext context);
  core::awaitable<void> hold(core::MessageId id, std::int64_t token);

  core::Mailer& sender_;
  core::SentMails& ledger_;
  const std::chrono::milliseconds lease_;
};

}  // namespace flexi::mailers::once
