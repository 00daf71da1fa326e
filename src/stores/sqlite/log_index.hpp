// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

#include "drivers/sqlite/connection.hpp"

namespace flexi::stores::sqlite {

/// How far the indexes lag behind the entries. All are `seq`s: entries above them are not in the index.
struct LogIndexState {
  std::int64_t indexed = 0;    ///< of names, extra texts and traces
  std::int64_t in_blocks = 0;  ///< of what stands in the texts; a block is made when there is enough for one
  std::int64_t newest = 0;     ///< 0: there is no entry
};
core::Result<LogIndexState> read_index_state(drivers::sqlite::Connection& connection);

/// Indexes the oldest entries that are not yet, until `max_rows` or `max_bytes` is reached, and makes the blocks that are due.
/// @return the state afterwards
core::Result<LogIndexState> index_rows(drivers::sqlite::Connection& connection, std::int64_t max_rows, std::size_t max_bytes);

/// What one entry counts for retention_max_bytes.
std::int64_t counted_bytes(std::size_t id, std::size_t name, std::size_t data, std::size_t extras);

/// Behind a removal of entries, of which `indexed_bytes` were counted: what comes next may get their places again.
core::Result<void> forget_removed(drivers::sqlite::Connection& connection, std::int64_t indexed_bytes);

}  // namespace flexi::stores::sqlite
