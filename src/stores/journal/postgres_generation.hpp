// SPDX-License-Identifier: Apache-2.0
#pragma once

// A restore, failover or restart of the database may have lost commits, so each begins a new generation of the journal.
//
// Invariants
//   - Nothing is committed between such an event and the start of the next generation, nor while a restore is
//   incomplete.
//   - Its offsets begin at the time in microseconds, above all that were used before. A destination that stores offsets
//   therefore skips
//     no new record, and still recognises those of a restored backlog. This also makes it harmless to begin one
//     needlessly.
// Format: the marker is the row of flexi_journal_leases for endpoint 0. `token` is the generation's first offset,
//   `server` the server's start time, and `retries` the transaction that wrote the row. A logical restore gives the row
//   another xmin.

#include <string>

#include "stores/journal/postgres_sql.hpp"

namespace flexi::stores::journal {

/// A number that identifies the current generation; 0: the next one has not begun.
inline const std::string kGeneration =
    "coalesce((SELECT server + retries FROM flexi_journal_leases WHERE endpoint = 0 "
    "AND retries = xmin::text::bigint AND server = " +
    kServerStart + "), 0)";
inline const std::string kFirstOffset = "(SELECT token FROM flexi_journal_leases WHERE endpoint = 0)";

/// What a journal without a marker is: one that is new or was written by 0.2.0, or a restored backup of such a one.
enum class Unmarked { is_current, is_restored };

/// The statement that begins the next generation if one is due and the tables are complete.
std::string begin_generation_statement(Unmarked unmarked);

}  // namespace flexi::stores::journal
