// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_mailer.hpp"

#include <atomic>
#include <mutex>
#include <vector>

#include "mailers/smtp/smtp_session.hpp"
#include "runtime/async/blocking_pool.hpp"
#include "runtime/text/unicode.hpp"

namespace flexi::mailers::smtp {

namespace {

/// A client's complete message may name its blind copies, which every recipient would read.
/// Source: RFC 5322 sections 2.2.3, 3.6.3 and 4.5.3
void remove_bcc_fields(std::string& message) {
  std::string kept;
  std::string_view rest = message;
  for (bool is_blind = false; !rest.empty();) {
    const auto line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    if (line.front() != ' ' && line.front() != '\t') {
      if (!line.contains(':')) break;  // the header has ended
      const auto name = runtime::without_case(line.substr(0, line.find_first_of(": \t")));
      is_blind = name == "bcc" || name == "resent-bcc";
    }
    if (!is_blind) kept += line;
    rest.remove_prefix(line.size());
  }
  message.replace(0, message.size() - rest.size(), kept);
}

/// Sessions that no thread uses. As many are made as mails were ever sent at once, so at most one per pool thread.
class IdleSessions {
 public:
  IdleSessions(const SmtpOptions& options, const std::atomic<bool>& stopping) : options_(options), stopping_(stopping) {}

  std::unique_ptr<SmtpSession> take() {
    std::lock_guard lock(mutex_);
    if (idle_.empty()) return std::make_unique<SmtpSession>(options_, stopping_);
    auto session = std::move(idle_.back());  // the one used last: its connection is the likeliest to be alive
    idle_.pop_back();
    return session;
  }
  void give_back(std::unique_ptr<SmtpSession> session) {
    std::lock_guard lock(mutex_);
    idle_.push_back(std::move(session));
  }

 private:
  const SmtpOptions& options_;
  const std::atomic<bool>& stopping_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<SmtpSession>> idle_;
};

class SmtpMailer final : public core::Mailer {
 public:
  explicit SmtpMailer(SmtpOptions options)
      : options_(std::move(options)),
        sessions_(options_, stopping_),
        pool_({.name = "the SMTP mailer",
               .threads = static_cast<unsigned>(options_.connections),
               .queue_limit = static_cast<std::size_t>(options_.queue_limit)}) {}

  ~SmtpMailer() override { stopping_ = true; }

  core::awaitable<core::Result<core::Delivered>> deliver(core::RenderedMail mail, core::CallContext context) override {
    if (context.expired()) co_return core::deadline_exceeded("the request was not answered in time");
    remove_bcc_fields(mail.mime);
    auto job = [this, mail = std::move(mail), deadline = context.deadline]() -> core::Result<core::Delivered> {
      // Not "too late": it was no attempt, and the mail's own time has not begun.
      if (stopping_ || core::CallContext::Clock::now() >= deadline) return core::unavailable("all connections to the SMTP server were in use");
      auto session = sessions_.take();
      auto delivered = session->send(mail);
      sessions_.give_back(std::move(session));
      return delivered;
    };
    co_return co_await pool_.run(std::move(job), core::CallContext());
  }

 private:
  SmtpOptions options_;
  std::atomic<bool> stopping_{false};
  IdleSessions sessions_;
  runtime::BlockingPool pool_;  ///< last: its threads end before what they use
};

}  // namespace

std::unique_ptr<core::Mailer> make_smtp_mailer(SmtpOptions options) { return std::make_unique<SmtpMailer>(std::move(options)); }

}  // namespace flexi::mailers::smtp
