// SPDX-License-Identifier: Apache-2.0
#include "tables/write/table_store.hpp"

namespace flexi::tables {

core::Result<void> TableStore::note_other_writer(const std::string& table, std::string_view label) {
  FLEXI_TRY(auto entry, load_entry(table));
  if (entry.ownership.owner.empty() || !entry.ownership.other_writer.empty()) return core::ok();
  entry.ownership.other_writer = label;
  return save_entry(table, entry);
}

TableStore::Renames TableStore::one_at_a_time(const Renames& renames) {
  Renames steps(2 * renames.size());
  for (std::size_t i = 0; i < renames.size(); ++i) {
    const auto interim = "flexiconnect_renamed" + std::to_string(i);
    steps[i] = {renames[i].first, interim};
    steps[renames.size() + i] = {interim, renames[i].second};
  }
  return steps;
}

}  // namespace flexi::tables
