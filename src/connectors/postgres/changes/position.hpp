// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of a change source. Format: a JSON object with the members below.
//
// Invariant: the slot is never confirmed beyond the `lsn` of a committed checkpoint. A slot that is further has had another reader.

#include <map>
#include <optional>

#include "connectors/postgres/changes/pgoutput.hpp"

namespace flexi::connectors::postgres {

struct ChangePosition {
  std::string slot{};       ///< empty: it has not begun
  Lsn first_lsn = 0;        ///< where it began, which tells its records' ids from those before a reset
  std::uint64_t count = 0;  ///< records so far

  Lsn lsn = 0;                ///< all transactions that end up to here have been read
  Lsn commit_lsn = 0;         ///< of the transaction that has been read in part; 0: there is none
  std::uint64_t ordinal = 0;  ///< of its last record

  /// The tables whose snapshot is complete, by name, with their oids. 0: it was, but changes have been missed since.
  std::map<std::string, std::uint32_t> tables{};
  std::string partial_snapshot{};      ///< the oid and the key columns of the table whose snapshot is under way
  std::vector<std::string> last_key{};  ///< of that snapshot

  static std::optional<ChangePosition> parse(std::string_view checkpoint);
  std::string str() const;
};

}  // namespace flexi::connectors::postgres
