// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>

#include "core/shared_journal.hpp"
#include "drivers/sqlite/database.hpp"
#include "runtime/config/options.hpp"

namespace flexi::stores::journal {

struct JournalOptions {
  std::string url{}, host{};
  std::chrono::milliseconds lease{6'000};
  std::int64_t connections = 4;

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const;
  /// `host`, or else the machine's name.
  std::string host_name() const;
};

/// Connects on first use, and creates the tables if there are none.
/// @param former answers find_former_source(), and outlives the result; null: there are none
core::Result<std::unique_ptr<core::SharedJournal>> open_shared(const JournalOptions& options,
                                                               core::Journal* former = nullptr);

/// Checks, without side effects, that the journal exists or can be created.
/// @return a short description
core::Result<std::string> probe_shared(const JournalOptions& options);

/// Fails unless the embedded journal may be used (`options.url` is empty) or ignored (it is set): either mistake would
/// read all sources again.
core::Result<void> check_embedded(drivers::sqlite::Database& database, const JournalOptions& options);
/// Copies the embedded journal into an empty shared one, in one transaction, and marks it as moved. Repeating it after
/// an interruption is safe.
/// @return what was moved
core::Result<core::Journal::Snapshot> move_to_shared(drivers::sqlite::Database& database,
                                                     const JournalOptions& options);
/// Deletes all rows of the embedded journal, and that mark.
core::Result<void> clear_embedded(drivers::sqlite::Database& database);

}  // namespace flexi::stores::journal
