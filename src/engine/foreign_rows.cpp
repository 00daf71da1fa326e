// SPDX-License-Identifier: Apache-2.0
#include "engine/foreign_rows.hpp"

#include <fmt/format.h>

namespace flexi::engine {

namespace {

std::string counted_rows(std::int64_t count) { return std::to_string(count) + (count == 1 ? " row" : " rows"); }

}  // namespace

core::Error foreign_rows_error(const tables::SyncState& last, const tables::SyncOrigin& source,
                               const std::string& harm) {
  const auto& origin = last.origin;
  std::string reason = "it has rows that did not come from " + source.name;
  if (last.run == 0) reason = "its rows did not come from a sync";
  else if (!last.partition_column.empty())
    reason = "it has rows of runs with --partition " + last.partition_column + "=VALUE";
  else if (origin.digests != source.digests && origin.name == source.name)
    reason = "its rows may have come from another folder or address";
  else if (!origin.is_same(source)) reason = "its rows came from " + origin.name;
  return core::conflict(reason + ", and this run would " + harm + ". To allow that, add --force");
}

bool ForeignRows::may_have_any() const {
  return old_rows > 0 && (last.has_other_rows || !last.origin.is_same(source) || old_rows > last.rows);
}

bool ForeignRows::may_have_users_rows() const {
  return old_rows > 0 && (last.run == 0 || last.has_other_rows || old_rows > last.rows);
}

bool ForeignRows::may_be_unmatched() const {
  const bool has_moved = last.origin.digests != source.digests;  // so it may only be a namesake
  const bool is_unrelated = has_key && matched == 0 && (was_written || has_moved);
  return old_rows > matched && (is_unrelated || may_have_any());
}

core::Result<void> ForeignRows::refuse_harm() const {
  tables::Names harms;
  if (deleted > 0 && (may_have_any() || (deleted == old_rows && may_be_unmatched())))
    harms.push_back(fmt::format("delete {}", counted_rows(deleted)));
  const bool is_other_source = last.run > 0 && !last.origin.is_same(source);
  const bool overwrites = is_other_source && updated > 0 && !(reads_files && collects);
  if (overwrites) harms.push_back(fmt::format("overwrite {}", counted_rows(updated)));
  if (harms.empty()) return core::ok();
  // If somebody has added rows, it does not matter that the source has moved to another folder.
  const auto& named = may_have_any() && last.origin.is_same(source) ? last.origin : source;
  auto error =
      foreign_rows_error(last, named, harms.size() == 1 ? harms.front() : harms.front() + " and " + harms.back());
  if (overwrites && !reads_files)
    error.message += "; to keep several sources apart, load each into a new table with --partition COLUMN=VALUE";
  else if (has_key) error.message += "; to only insert and update rows, add --keep";
  return error;
}

}  // namespace flexi::engine
