// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>

#include "core/sent_mails.hpp"
#include "drivers/sqlite/database.hpp"
#include "drivers/sqlite/ledger_book.hpp"
#include "runtime/config/options.hpp"

namespace flexi::stores::sqlite {

struct SentMailsOptions {
  /// How long the id of a mail that was sent is remembered, so that its redelivery sends nothing; 0: for ever.
  std::chrono::milliseconds remember{std::chrono::hours(24 * 90)};

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

/// Sent mails in a table of the embedded database, which one server uses at a time.
/// Lifetime/threads: any thread; `database` and `book` outlive it
class SqliteSentMails final : public core::SentMails {
 public:
  /// Creates or upgrades its table. Claims of a process that died are over: whoever held them is gone.
  /// @param book counts what is sent; none: nothing is counted
  static core::Result<std::unique_ptr<SqliteSentMails>> open(drivers::sqlite::Database& database, SentMailsOptions options,
                                                             drivers::sqlite::LedgerBook* book = nullptr);

  core::awaitable<core::Result<core::MailClaim>> claim(core::SentMail mail, std::chrono::milliseconds lease, core::CallContext context) override;
  core::awaitable<core::Result<void>> extend(core::MessageId id, std::int64_t token, std::chrono::milliseconds lease, core::CallContext context) override;
  core::awaitable<core::Result<void>> sent(core::MessageId id, std::int64_t token, core::TakenMail taken, core::CallContext context) override;
  core::awaitable<core::Result<void>> release(core::MessageId id, std::int64_t token, std::string answer, core::CallContext context) override;
  core::awaitable<core::Result<std::optional<core::WaitingMail>>> next_waiting(std::chrono::milliseconds lease, core::CallContext context) override;
  core::awaitable<core::Result<void>> waited(core::MessageId id, std::int64_t token, core::RefusedRecipients refused, std::chrono::milliseconds again,
                                             core::CallContext context) override;
  core::awaitable<core::Result<core::SentMailPage>> list(unsigned limit, std::string cursor, core::CallContext context) override;
  core::awaitable<core::Result<core::SentMail>> get(core::MessageId id, core::CallContext context) override;
  core::awaitable<core::Result<core::KnownIds>> known(std::vector<core::MessageId> ids, core::CallContext context) override;

  /// For Database::set_idle_work: forgets ids past their time, some at once. @return whether more may be left
  bool purge_some(drivers::sqlite::Connection& connection) const;

 private:
  SqliteSentMails(drivers::sqlite::Database& database, SentMailsOptions options, drivers::sqlite::LedgerBook* book)
      : database_(database), options_(options), book_(book) {}

  drivers::sqlite::Database& database_;
  const SentMailsOptions options_;
  drivers::sqlite::LedgerBook* book_;
};

/// How many sent mails wait for a recipient in a file that nobody serves, of any format.
core::Result<std::int64_t> count_waiting_mails(drivers::sqlite::Connection& connection);
/// Whoever waits there is refused instead: he may have got his mail since. The format must be this version's or an earlier one.
core::Result<void> give_up_waiting_mails(drivers::sqlite::Database& database);

}  // namespace flexi::stores::sqlite
