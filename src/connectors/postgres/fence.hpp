// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps a former owner of a destination from writing.
//
// Invariant: every transaction holds the writer's advisory lock and has checked its token. A new owner ends the session
// that holds the lock,
//   because a frozen process would keep it, and the locks of its rows, for ever.
// Format: the token is `last_offset` of the row "WRITER/fence" in the table of cursor_row.hpp.

#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {

class Fence {
 public:
  Fence(std::string_view writer, std::uint64_t token)
      : name_(std::string(writer) + "/fence"), token_(static_cast<std::int64_t>(token)) {}

  /// For each new connection. @param is_optional unique ids already keep a former owner from doubling anything, so the
  /// role may lack the privileges
  core::Result<void> claim(Table& table, bool is_optional);
  /// The first statement of a transaction.
  core::Result<void> check(Table& table) const;

 private:
  core::Result<void> store_token(Table& table);

  const std::string name_;
  const std::int64_t token_;
  std::string cursors_;  ///< empty: the token is not stored
};

}  // namespace flexi::connectors::postgres
