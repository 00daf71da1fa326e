// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a destination remembers of the last `sync` into one of its tables or files.
//
// Format (sync state 1): a JSON object with "version" and the members of SyncState. It holds no secrets.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::tables {

using Names = std::vector<std::string>;

/// Where the rows of a table come from.
struct SyncOrigin {
  std::string name{};   ///< for messages
  Names digests{};      ///< of each spelling of its address
  std::string job{};    ///< a digest of the database or pattern that it is a part of, if any
  std::string table{};  ///< its name there
  std::string part{};   ///< a digest of its sheet or member, if the table is named automatically

  bool is_same(const SyncOrigin& other) const;
};

struct SyncState {
  std::int64_t run = 0;  ///< counts the runs; 0: there has been none
  SyncOrigin origin{};
  std::int64_t rows = 0;
  bool has_other_rows = false;  ///< some came from elsewhere, and no forced run has adopted them
  Names key{};
  Names columns{};              ///< that the origin has or has had; the others are the user's
  Names missing{};              ///< those that it no longer has
  Names masks{};                ///< the masked fields
  Names files{};                ///< of a folder
  std::string settings{};       ///< a digest of all that decides the rows, besides the source's values
  std::string definition{};     ///< a digest of TableScan::definition(); empty: unknown
  std::string position{};       ///< of the cursor, which holds only for those two
  std::string pending{};        ///< the gaps that hold that position back (read/changed_rows.hpp)
  std::int64_t overlap_ms = 0;  ///< that the user has chosen for that position
  std::string rules{};          ///< a digest of the query, filters, masks and steps; empty: 0.5.0 has written the state
  bool is_followed = false;     ///< by a cursor, so it may have rows that the source has purged
  Names key_types{};            ///< the family of each of the key's columns in the source
  Names numeric_key{};          ///< the key's columns whose values have arrived as numbers
  Names spellings{};            ///< how the columns of a file were read, such as "dmy:day"
  Names items{};                ///< the JSON paths at which its rows were found; "$": they were not wrapped
  Names made_text{};            ///< the columns that are text only because of some odd values
  Names excluded{};             ///< the source's columns that were left out
  std::string synced_at{};      ///< when the last successful run began to read, in ISO 8601 with microseconds

  // See partition.hpp.
  std::string partition_column{};  ///< of a table: that of its last run, in lower case
  std::int64_t shared_run = 0;     ///< of such a table: the last run that had no partition of this column
  bool adds_partition = false;     ///< of a partition: its source lacks the column
  SyncOrigin
      origin_of_partitions{};  ///< not stored; of a surveyed partition: the source of all of them, if they have one

  std::string str() const;
  static core::Result<SyncState> parse(std::string_view text);
};

/// What a run has done to one table, or would do.
struct SyncChanges {
  std::int64_t inserted = 0, updated = 0, deleted = 0, unchanged = 0;
  std::int64_t kept = 0;            ///< although a full read has not found them
  std::int64_t superseded = 0;      ///< read, but an equal or newer row has its key
  std::int64_t outdated = 0;        ///< those of them that a stored row has superseded
  std::uint64_t escaped_cells = 0;  ///< core::Destination::escaped_cells()
  bool is_created = false;
  Names key{};
  Names added{}, widened{}, missing{};  ///< columns
  Names remarks{};
  Names made_text{};  ///< further ones for SyncState::made_text

  /// "added a, b; missing c", or nothing.
  std::string drift() const;
};

std::string comma_separated(const Names& names);
bool has_name(const Names& names, std::string_view name);

}  // namespace flexi::tables
