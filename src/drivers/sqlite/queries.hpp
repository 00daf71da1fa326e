// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "core/dead_letters.hpp"
#include "core/known_ids.hpp"
#include "drivers/sqlite/connection.hpp"

namespace flexi::drivers::sqlite {

/// Which of `ids` the query finds by its only parameter.
/// @return invalid_argument where they are too many
core::Result<core::KnownIds> find_ids(Connection& connection, const std::vector<core::MessageId>& ids,
                                      std::string_view query);

// Dead letters in any table with the columns seq, id, action, payload, reason, attempts, accepted_at and dead_at, where
// an id has one letter of each action at most.

/// The newest first.
/// @return invalid_argument for a cursor that is no page's `next`
core::Result<core::DeadLetterPage> list_dead_letters(Connection& connection, std::string_view table, unsigned limit,
                                                     std::string_view cursor);

struct DeadLetterRow {
  std::int64_t seq = 0;
  core::DeadLetter letter{};
};
/// The one that `key` means.
/// @return not_found; conflict where letters of several actions have its id
core::Result<DeadLetterRow> find_dead_letter(Connection& connection, std::string_view table,
                                             const core::DeadLetterKey& key);

/// The oldest that a sweep means, `limit` at most.
core::Result<std::vector<core::DeadLetterKey>> next_dead_letters(Connection& connection, std::string_view table,
                                                                 const core::DeadLetterSweep& sweep,
                                                                 std::int64_t limit);

}  // namespace flexi::drivers::sqlite
