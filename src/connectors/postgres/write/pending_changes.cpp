// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/pending_changes.hpp"

#include <algorithm>

#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

bool PendingChanges::fits(const RowChange& change, Operation operation) const {
  if (size_ == 0) return true;
  if (change.target.key != target_.key || are_new_ != (operation == Operation::copy)) return false;
  if (operation == Operation::remove) return merges_ || rows_.empty();
  return columns_.empty() ||
         (change.row.columns == columns_ && change.reset == reset_ && change.row.has_own_id == has_own_ids_);
}

bool PendingChanges::add(const RowChange& change, Operation operation) {
  if (!fits(change, operation)) return false;
  if (columns_.empty()) target_ = change.target;
  if (columns_.empty() && operation != Operation::remove) {
    columns_ = change.row.columns;
    reset_ = change.reset;
    has_own_ids_ = change.row.has_own_id;
  }
  are_new_ = operation == Operation::copy;

  if (!target_.key.empty()) {
    std::string key;
    for (const auto* column : target_.key) core::append_sized(key, change.row.find(column).value_or(""));
    auto& latest = latest_.try_emplace(std::move(key), kNoRow).first->second;
    if (latest != kNoRow && !merges_) return false;  // one statement cannot update a row twice
    if (latest != kNoRow) rows_[latest] = kNoRow;
    latest = operation == Operation::remove ? kNoRow : rows_.size();
  }
  ++size_;
  if (operation == Operation::remove) {
    (deletes_ ? *deletes_ : deletes_.emplace(target_.key, target_)).add(change.row);
    return true;
  }
  rows_.push_back(cells_.size());
  for (const auto& cell : change.row.cells) {
    core::append_varint(cells_, cell ? cell->size() + 1 : 0);
    cells_ += cell.value_or("");
  }
  return true;
}

std::optional<ColumnArrays> PendingChanges::upserts() const {
  if (std::ranges::count(rows_, kNoRow) == std::ssize(rows_)) return {};
  ColumnArrays arrays(columns_, target_);
  for_each_row([&arrays](const Row& row) { arrays.add(row); });
  return arrays;
}

void PendingChanges::for_each_row(const std::function<void(const Row&)>& visit) const {
  Row row;
  row.cells.resize(columns_.size());
  for (const auto start : rows_) {
    if (start == kNoRow) continue;
    core::ByteReader reader(std::string_view(cells_).substr(start));
    for (auto& cell : row.cells) {
      const auto size = reader.varint();
      cell = size == 0 ? std::nullopt : std::optional(reader.bytes(size - 1));
    }
    visit(row);
  }
}

}  // namespace flexi::connectors::postgres
