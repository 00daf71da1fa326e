// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/key_index.hpp"

#include <xxhash.h>

#include <algorithm>
#include <map>
#include <set>

namespace flexi::stores::journal {

using core::Result;

namespace {

constexpr std::size_t kMaxRecentKeys = 16'384;

/// 47 bits, which SQLite stores in six bytes.
std::int64_t id_hash(std::string_view id) { return static_cast<std::int64_t>(XXH3_64bits(id.data(), id.size()) >> 17); }

KeyIndex::Place read_place(const Statement& row) { return {row.integer(0), offset_at(row, 1)}; }

Result<std::vector<std::pair<std::int64_t, KeyIndex::Place>>> unindexed_keys(Connection& c) {
  constexpr auto kSql =
      "SELECT k.flow, at_offset, k.id FROM journal_flows f CROSS JOIN journal_keys k "
      "WHERE k.flow = f.id AND at_offset >= coalesce((SELECT i.end_offset FROM journal_indexed i "
      "WHERE i.flow = f.id), 0)";
  return collect(c.use(kSql),
                 [](const Statement& row) { return std::pair(id_hash(row.text_view(2)), read_place(row)); });
}

}  // namespace

core::KeyRow read_key(const Statement& row) {
  return {.flow = row.integer(0),
          .offset = offset_at(row, 1),
          .id = row.text(2),
          .digest = static_cast<std::uint64_t>(row.integer(3)),
          .targets = decode_targets(row.text_view(4)),
          .at = time_at(row, 5),
          .expires_at = time_at(row, 6)};
}

Result<void> extend_key_index(Connection& c) {
  FLEXI_TRY(auto entries, unindexed_keys(c));
  std::sort(entries.begin(), entries.end());
  for (const auto& [hash, place] : entries) {
    FLEXI_TRY(query(c, "INSERT INTO journal_key_index VALUES(?, ?, ?)", hash, place.first, place.second).run());
  }
  return c.use("REPLACE INTO journal_indexed SELECT id, end_offset FROM journal_flows").run();
}

Result<void> remove_from_key_index(Connection& c, const core::KeyRow& key) {
  return query(c, "DELETE FROM journal_key_index WHERE hash = ? AND flow = ? AND at_offset = ?", id_hash(key.id),
               key.flow, key.offset)
      .run();
}

bool KeyIndex::add(const std::vector<core::KeyRow>& keys) {
  if (keys.empty()) return false;
  std::lock_guard lock(mutex_);
  for (const auto& key : keys) recent_.emplace(id_hash(key.id), Place(key.flow, key.offset));
  return recent_.size() >= kMaxRecentKeys;
}

Result<void> KeyIndex::shrink(Connection& c) {
  FLEXI_TRY(const auto rows, collect(c.use("SELECT flow, end_offset FROM journal_indexed"), read_place));
  std::map<core::RowId, core::Offset> ends(rows.begin(), rows.end());
  std::lock_guard lock(mutex_);
  std::erase_if(recent_, [&ends](auto& entry) { return entry.second.second < ends[entry.second.first]; });
  return core::ok();
}

Result<std::vector<core::KeyRow>> KeyIndex::find(Connection& c, core::RowId flow,
                                                 std::span<const std::string_view> ids) {
  // Memory is read first, because an entry leaves it only after it is in the stored index.
  std::vector<std::set<Place>> places(ids.size());
  {
    std::lock_guard lock(mutex_);
    if (!loaded_) {
      FLEXI_TRY(const auto entries, unindexed_keys(c));
      recent_.insert(entries.begin(), entries.end());
      loaded_ = true;
    }
    for (std::size_t i = 0; i < ids.size(); ++i)
      for (auto [entry, end] = recent_.equal_range(id_hash(ids[i])); entry != end; ++entry)
        places[i].insert(entry->second);
  }
  auto snapshot = c.use("SELECT 1 FROM journal_state");  // while it is open, all lookups share one read transaction
  FLEXI_TRY(snapshot.step());
  std::vector<core::KeyRow> keys;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    FLEXI_TRY(const auto stored,
              collect(query(c, "SELECT flow, at_offset FROM journal_key_index WHERE hash = ?", id_hash(ids[i])),
                      read_place));
    places[i].insert(stored.begin(), stored.end());
    for (const auto& [owner, offset] : places[i]) {
      if (flow != 0 && owner != flow) continue;
      auto row =
          query(c, "SELECT * FROM journal_keys WHERE flow = ? AND at_offset = ? AND id = ?", owner, offset, ids[i]);
      FLEXI_TRY(const bool found, row.step());
      if (found) keys.push_back(read_key(row));
    }
  }
  return keys;
}

}  // namespace flexi::stores::journal
