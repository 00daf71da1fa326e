// SPDX-License-Identifier: Apache-2.0
#pragma once

// Empties a write-ahead log on a disk that is too full for a checkpoint.
//
// SQLite frees the log only after it has copied all of it, so a database and its log can fill a disk permanently. A
// merge instead moves pages from the end of the log, and truncates the log as it goes.
//
// Format: NAME-merge is a log (https://sqlite.org/fileformat.html section 4.1) that has only committed frames. Its
// checksums are not used, and a frame with page number 0 is superseded.
// Invariant: the database file has its final size, and is complete with the last frame of each page in NAME-merge. All
// superseded frames are marked before any frame is removed, and a frame is removed only after its page is synced.
// Recovery: Connection::open() continues an interrupted merge before SQLite sees the database.

#include <string>

#include "core/result.hpp"

namespace flexi::drivers::sqlite {

inline constexpr const char* kMergeSuffix = "-merge";

/// Does nothing if the disk has room for a checkpoint, or if another connection has the database open.
core::Result<void> empty_wal_on_full_disk(const std::string& database);

/// Turns the log into NAME-merge. Nobody else may use the database.
core::Result<void> begin_wal_merge(const std::string& database);
/// Does nothing if no merge has begun.
core::Result<void> finish_wal_merge(const std::string& database);

}  // namespace flexi::drivers::sqlite
