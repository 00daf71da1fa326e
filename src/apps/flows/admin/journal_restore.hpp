// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/journal.hpp"
#include "drivers/sqlite/database.hpp"

namespace flexi::apps {

/// The flows in a backup, which is only read.
/// @return none if it was made before there was a journal
core::Result<std::optional<core::Journal::Snapshot>> journal_of_backup(const std::string& file);

/// Turns the journal's pending and delayed messages into dead letters.
/// @param path of `database`, which no server may be using
core::Result<void> dead_letter_journal(drivers::sqlite::Database& database, const std::string& path,
                                       std::string_view reason);

/// Begins a new journal epoch, as `restore` does, if the database is a backup that was copied into place. Destinations
/// that store offsets would otherwise skip new messages.
/// @param database this process must not have it open
/// @return whether it was one
core::Result<bool> adopt_copied_backup(const std::string& database);

/// For the operator: the sources and destinations that may have advanced since the backup, and the consequence for
/// each. Empty: there are none.
std::string restore_warnings(const core::Journal::Snapshot& journal);

}  // namespace flexi::apps
