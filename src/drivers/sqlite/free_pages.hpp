// SPDX-License-Identifier: Apache-2.0
#pragma once

// Returns the space of deleted rows to the file system. SQLite keeps it for new rows, but its log cannot use it.

#include <cstdint>
#include <string>

#include "core/result.hpp"
#include "drivers/sqlite/connection.hpp"
#include "drivers/sqlite/raw_file.hpp"

namespace flexi::drivers::sqlite {

struct PageCounts {
  std::int64_t page_bytes = 0, pages = 0, free_pages = 0;

  static core::Result<PageCounts> of(Connection& connection);
  std::int64_t used_bytes() const { return (pages - free_pages) * page_bytes; }
  std::int64_t free_bytes() const { return free_pages * page_bytes; }
};

/// What a file occupies on its disk; 0 if it does not exist.
std::int64_t allocated_bytes(const std::string& path);

/// Copies the log into the database and empties it. Waits only briefly for readers.
/// @return whether it is empty
bool truncate_wal(Connection& connection);

/// Turns the free pages into holes of the file, which keeps its size. This needs no space, and others may use the
/// database meanwhile.
/// @return unavailable if the log is not empty; unimplemented if no hole can be made
core::Result<void> deallocate_free_pages(Connection& connection, const RawFile& database);

/// Shrinks a database that this process has not opened. Without room to rewrite it, deallocates its free pages.
core::Result<void> compact_database(const std::string& path);

}  // namespace flexi::drivers::sqlite
