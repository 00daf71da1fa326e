// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>

#include "core/published_store.hpp"
#include "drivers/sqlite/database.hpp"
#include "drivers/sqlite/ledger_book.hpp"
#include "runtime/config/options.hpp"

namespace flexi::stores::sqlite {

struct PublishedStoreOptions {
  std::int64_t max_messages = 1'000'000;

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

/// Notes in a table of the embedded database, one small row each, written in the group commit.
/// Lifetime/threads: any thread; `database` and `book` outlive it
class SqlitePublishedStore final : public core::PublishedStore {
 public:
  /// Creates or upgrades its table.
  /// @param book counts what is discarded
  static core::Result<std::unique_ptr<SqlitePublishedStore>> open(drivers::sqlite::Database& database, PublishedStoreOptions options,
                                                                  drivers::sqlite::LedgerBook& book);

  core::awaitable<core::Result<core::Noted>> note(core::Published message, core::CallContext context) override;
  core::awaitable<core::Result<std::vector<core::Published>>> list(core::PublishedQuery query, core::CallContext context) override;
  core::awaitable<core::Result<std::vector<core::Published>>> find(core::MessageId id, core::CallContext context) override;
  core::awaitable<core::Result<void>> forget(std::string action, std::vector<core::MessageId> ids, core::CallContext context) override;
  core::awaitable<core::Result<void>> mark(std::string action, std::vector<core::MessageId> ids, core::Published::State state, core::Timestamp now,
                                           core::CallContext context) override;
  core::awaitable<core::Result<void>> discard(std::string action, std::vector<core::MessageId> ids, core::CallContext context) override;
  core::awaitable<core::Result<std::vector<core::PublishedCount>>> count(core::Timestamp old_before, core::CallContext context) override;

 private:
  SqlitePublishedStore(drivers::sqlite::Database& database, PublishedStoreOptions options, drivers::sqlite::LedgerBook& book, std::int64_t held)
      : database_(database), options_(options), book_(book), held_(held) {}
  core::awaitable<core::Result<void>> remove(std::string action, std::vector<core::MessageId> ids, drivers::sqlite::LedgerBook* book,
                                             core::CallContext context);

  drivers::sqlite::Database& database_;
  const PublishedStoreOptions options_;
  drivers::sqlite::LedgerBook& book_;
  std::atomic<std::int64_t> held_;  ///< notes, as of the last commits
};

}  // namespace flexi::stores::sqlite
