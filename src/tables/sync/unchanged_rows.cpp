// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/unchanged_rows.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <random>
#include <utility>

namespace flexi::tables {

using core::Result;

UnchangedRows::UnchangedRows(std::unique_ptr<StoredRows> stored, Names earlier_columns)
    : stored_(std::move(stored)), earlier_columns_(std::move(earlier_columns)), seed_(std::random_device()()) {}

std::uint64_t UnchangedRows::hash_of(std::string_view bytes) const {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed_);
}

bool UnchangedRows::compares(const Names& columns) const {
  return std::ranges::all_of(columns, [this](const std::string& name) { return has_name(column_names_, name); });
}

Result<bool> UnchangedRows::begin(const Row& first) {
  for (const auto& cell : first.cells) {
    columns_.push_back(cell.column);
    column_names_.push_back(cell.column->name);
  }
  if (columns_.empty() || !compares(earlier_columns_)) return false;
  return stored_->begin_scan(columns_, [this](std::uint64_t id, std::string_view bytes) {
    matcher_.add_stored(hash_of(bytes), id);
    ++stored_rows_;
  });
}

Result<void> UnchangedRows::observe(const Row& row) {
  while (RowMatcher::is_scan_behind(stored_rows_, source_rows_) && stored_->is_scanning()) {
    FLEXI_TRY(stored_->scan_part());
  }
  ++source_rows_;
  const bool has_columns = std::ranges::equal(row.cells, columns_, {}, &Row::Cell::column);
  const auto bytes = has_columns ? stored_->encode(row) : std::nullopt;
  is_matched_ = bytes && matcher_.add_source(hash_of(*bytes));
  if (!bytes) matcher_.add_changed();
  return core::ok();
}

Result<std::vector<bool>> UnchangedRows::find_changed() {
  while (stored_->is_scanning()) {
    FLEXI_TRY(stored_->scan_part());
  }
  FLEXI_TRY(stored_->begin_list());
  std::vector<std::uint64_t> ids;
  const auto add_id = [&](std::uint64_t id) -> Result<void> {
    ids.push_back(id);
    return ids.size() < StoredRows::kMaxListedIds ? core::ok() : stored_->add_to_list(std::exchange(ids, {}));
  };
  FLEXI_TRY(auto is_changed, matcher_.finish(add_id));
  FLEXI_TRY(ids.empty() ? core::ok() : stored_->add_to_list(ids));
  return is_changed;
}

Result<std::optional<std::string>> UnchangedRows::list_other_rows(const Names& written) {
  if (!compares(written)) return std::optional<std::string>();
  return stored_->end_list();
}

}  // namespace flexi::tables
