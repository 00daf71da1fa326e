// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/steady_timer.hpp>

#include "mailers/once/held_sender.hpp"
#include "runtime/telemetry/log_sink.hpp"

namespace flexi::mailers::once {

constexpr const char* kMissedOut = "a mail was refused for one of its recipients";  ///< in the log

struct WaitingOptions {
  std::chrono::milliseconds lease{40'000};  ///< how long a claim holds without news of its holder
  std::chrono::milliseconds look{10'000};   ///< between two looks whether a mail is due
  /// Before the second try for a recipient; each next wait is as long as all before it.
  std::chrono::milliseconds retry{30'000};
  std::chrono::milliseconds max_retry{3'600'000};     ///< … and no longer than this
  std::chrono::milliseconds give_up{4 * 86'400'000};  ///< after which a recipient who was refused for now is refused
  /// Between two tries to note what became of it while the database is away.
  std::chrono::milliseconds note_retry{500};
};

/// Sends mails that a server took for some recipients to those whom it refused for now (4xx), until it takes or refuses
/// them, or they have waited for long enough. Source: RFC 5321 section 4.5.4.1
/// Lifetime/threads: the executor's thread; `sender`, `slots`, `ledger`, `log` outlive it
class WaitingMails {
 public:
  WaitingMails(HeldSender& sender, SendSlots& slots, core::SentMails& ledger, WaitingOptions options,
               const boost::asio::any_io_executor& executor, runtime::LogSink& log)
      : sender_(sender), slots_(slots), ledger_(ledger), options_(options), log_(log), pause_(executor) {}

  /// Runs until stop(), or until it is cancelled.
  core::awaitable<void> run();
  void stop();

  /// How long a mail of this age waits before the next try.
  std::chrono::milliseconds next_try(std::chrono::milliseconds age) const;

 private:
  core::awaitable<void> try_again(core::WaitingMail mail);
  core::RefusedRecipient judge(const core::WaitingMail& mail, std::string address, const core::Error& error) const;

  HeldSender& sender_;
  SendSlots& slots_;
  core::SentMails& ledger_;
  const WaitingOptions options_;
  runtime::LogSink& log_;
  boost::asio::steady_timer pause_;
  bool stopping_ = false;
};

}  // namespace flexi::mailers::once
