// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "core/log_store.hpp"
#include "drivers/sqlite/database.hpp"
#include "drivers/sqlite/ledger_book.hpp"
#include "runtime/config/options.hpp"
#include "runtime/retention_guard.hpp"

namespace flexi::stores::sqlite {

struct LogStoreOptions {
  std::chrono::milliseconds retention_age{0};
  std::int64_t retention_max_bytes = 0;

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

/// What a log store leaves for the database's idle time (one function per database: the program combines it with that of
/// others). Each call does a few milliseconds of work and returns whether more is left. A failed step has done nothing.
/// Lifetime/threads: a value; called on the writer's thread, inside its transaction; `guard` outlives it
class LogUpkeep {
 public:
  /// @param guard  asked before anything is removed, and told what was; none: retention asks nobody
  explicit LogUpkeep(LogStoreOptions options, runtime::RetentionGuard* guard = nullptr) : options_(options), guard_(guard) {}
  /// Puts the oldest entries that it lacks into the full text index, and counts their bytes.
  bool index_some(drivers::sqlite::Connection& connection) const;
  /// Removes the oldest entries that retention doesn't keep. Only indexed entries count for retention_max_bytes.
  bool purge_some(drivers::sqlite::Connection& connection) const;
  /// Both: `database.set_idle_work(LogUpkeep(options))`.
  bool operator()(drivers::sqlite::Connection& connection) const;

 private:
  LogStoreOptions options_;
  runtime::RetentionGuard* guard_;
};

/// Log entries in `database`; brings its tables up to date first.
/// A query's words: see README.md. A page is cut at runtime::PageBudget, so it may end before `limit`.
/// @param book counts what is stored; none: nothing is counted
/// @return unavailable where the file can't be written; conflict where a newer program wrote it
/// Lifetime/threads: `database` and `book` outlive the store
core::Result<std::unique_ptr<core::LogStore>> open_log_store(drivers::sqlite::Database& database, LogStoreOptions options,
                                                             drivers::sqlite::LedgerBook* book = nullptr);

}  // namespace flexi::stores::sqlite
