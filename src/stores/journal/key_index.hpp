// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds rows of journal_keys by their id.
//
// Ids arrive in no order, so an ordinary index would write one page per id. Instead, journal_key_index is extended in
// bulk, and covers each flow up to its row in journal_indexed. The newer keys are indexed in memory, which is rebuilt
// from the table after a restart.

#include <mutex>
#include <unordered_map>

#include "stores/journal/tables.hpp"

namespace flexi::stores::journal {

core::KeyRow read_key(const Statement& row);
/// Adds all newer keys to the stored index. Must run inside a transaction.
core::Result<void> extend_key_index(Connection& connection);
core::Result<void> remove_from_key_index(Connection& connection, const core::KeyRow& key);

/// Lifetime/threads: any thread
class KeyIndex {
 public:
  /// Call it once the keys are committed.
  /// @return whether it is time to extend the stored index
  bool add(const std::vector<core::KeyRow>& keys);
  /// Drops the entries that the stored index covers.
  core::Result<void> shrink(Connection& connection);
  /// As Journal::find_keys().
  core::Result<std::vector<core::KeyRow>> find(Connection& connection, core::RowId flow,
                                               std::span<const std::string_view> ids);

  using Place = std::pair<core::RowId, core::Offset>;

 private:
  std::mutex mutex_;
  bool loaded_ = false;
  std::unordered_multimap<std::int64_t, Place> recent_;  ///< by the id's hash
};

}  // namespace flexi::stores::journal
