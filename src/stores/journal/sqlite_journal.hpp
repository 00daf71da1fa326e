// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/journal.hpp"
#include "drivers/sqlite/database.hpp"

namespace flexi::stores::journal {

/// Creates or upgrades the journal's tables. Its commits share the database's group commit.
/// @param path of `database`; the journal reads through connections of its own, so that slow queries of others cannot
/// delay deliveries
core::Result<std::unique_ptr<core::Journal>> open(drivers::sqlite::Database& database, std::string path);

/// A journal on one connection, for one thread. Creates the tables if there are none.
core::Result<std::unique_ptr<core::Journal>> open(drivers::sqlite::Connection& connection);

/// Moves the messages of `to` actions from the embedded request queue (format 6 or later) into the journal, in one
/// transaction. Call it after open(), and before the queue is opened.
core::Result<void> import_queued_deliveries(drivers::sqlite::Database& database);

/// Makes destinations disregard the offsets that they have stored. Required after a restore, which uses offsets again.
core::Result<void> begin_new_epoch(drivers::sqlite::Database& database);
/// Its statement. The first half stays, so that a mirror finds what it has applied before
/// (tables/write/restore_guard.hpp).
inline constexpr const char* kBeginNewEpoch =
    "UPDATE journal_state SET epoch = substr(epoch, 1, 8) || lower(hex(randomblob(4)))";

}  // namespace flexi::stores::journal
