// SPDX-License-Identifier: Apache-2.0
#pragma once

// Flows and cursors as rows of one shape, so that one statement returns both from one snapshot.

#include "core/journal.hpp"
#include "stores/journal/postgres_sql.hpp"

namespace flexi::stores::journal {

/// Select lists of (kind, numbers, three byte strings). Kind 0 is left to the statement, which must have such a row:
/// its first number is kGeneration.
inline const std::string kFlowColumns = "1, ARRAY[id, version, end_offset, bytes], action, first_action, ''::bytea";
inline const std::string kCursorColumns =
    "2, ARRAY[id, version, flow, parked, end_offset, accepted, delivered, filtered, expired, discarded, dead, delayed, "
    "pending, duplicates, redelivered, pending_bytes, held_bytes], identity, progress, paused";

/// The statement that applies a transaction. It returns the changed flows and cursors, and as kind 0's second number a
/// Refusal.
enum class Refusal { none = 0, other_journal = 1, fenced = 2, already_released = 3, no_generation = 4 };
std::string commit_statement(const core::Transaction& transaction, std::string_view epoch, Parameters& parameters);

}  // namespace flexi::stores::journal
