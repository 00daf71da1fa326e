// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <chrono>
#include <cstdint>
#include <memory>

#include "core/mailer.hpp"
#include "core/sent_mails.hpp"
#include "mailers/once/waiting_mails.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::mailers::once {

struct OnceOptions {
  std::size_t max_under_way = 1000;  ///< mails that are claimed, sent and noted at once; one more is `overloaded`
  std::size_t connections = 4;       ///< mails that are being sent, or sent and not noted yet: the most that a crash repeats
  WaitingOptions waiting{};          ///< its lease and note_retry are every mail's
};

/// A Mailer that sends by another, and sends no mail twice that is noted as sent: claim, send, note.
///   deliver() gives what the other gives; unavailable with retry_after while somebody else sends the same mail; conflict
///   where the id stands for another; whatever the ledger says where it can't be asked (nothing was sent)
/// Once a mail is claimed it is sent and noted even when its caller leaves or has no time left: a result that nobody noted
/// would be sent again. Such a caller is told shortly before his deadline that it is still being sent (deadline_exceeded, declined: no attempt).
/// A mail whose server's answer was lost (Sent::maybe) is given back, and sent again when it comes again: at least once.
/// Where the server took it for some recipients the mail is sent, and the others are named; those refused for now get it later (WaitingMails).
/// Lifetime/threads: any thread; `sender`, `ledger`, `log` outlive it; stop() before it goes
class OnceMailer final : public core::Mailer {
 public:
  /// @param executor one thread's: its bookkeeping
  OnceMailer(core::Mailer& sender, core::SentMails& ledger, OnceOptions options, boost::asio::any_io_executor executor, runtime::LogSink& log,
             runtime::Metrics& metrics);
  ~OnceMailer() override;

  core::awaitable<core::Result<core::Delivered>> deliver(core::RenderedMail mail, core::CallContext context) override;

  /// Refuses new mails (unavailable), and waits for those under way, at most `grace`. What is not noted by then may be sent
  /// again after its lease.
  core::awaitable<void> stop(std::chrono::milliseconds grace);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace flexi::mailers::once
