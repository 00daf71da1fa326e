// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/pending_changes.hpp"

#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

bool PendingChanges::fits(const RowChange& change, Operation operation) const {
  const bool has_others = deletes_ || !rows_.empty();
  if (!has_others && columns_.empty()) return true;
  if (change.target.key != target_.key || has_others == (operation == Operation::copy)) return false;
  if (operation == Operation::remove) return merges_ || rows_.empty();
  return columns_.empty() || (change.row.columns == columns_ && change.reset == reset_);
}

bool PendingChanges::add(const RowChange& change, Operation operation) {
  if (!fits(change, operation)) return false;
  if (columns_.empty()) target_ = change.target;
  if (columns_.empty() && operation != Operation::remove) {
    columns_ = change.row.columns;
    reset_ = change.reset;
  }
  if (operation == Operation::copy) {
    for (const auto& cell : change.row.cells) {
      if (cell) append_copy_field(copied_, *cell, '\t');
      else copied_ += "\\N\t";
    }
    copied_.back() = '\n';
    return true;
  }

  if (!target_.key.empty()) {
    std::string key;
    for (const auto& cell : std::span(change.row.cells).first(target_.key.size()))
      core::append_sized(key, cell.value_or(""));
    auto& latest = latest_.try_emplace(std::move(key), kNoRow).first->second;
    if (latest != kNoRow && !merges_) return false;  // one statement cannot update a row twice
    if (latest != kNoRow) rows_[latest] = kNoRow;
    latest = operation == Operation::remove ? kNoRow : rows_.size();
  }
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
  std::optional<ColumnArrays> arrays;
  Row row;
  row.cells.resize(columns_.size());
  for (const auto start : rows_) {
    if (start == kNoRow) continue;
    core::ByteReader reader(std::string_view(cells_).substr(start));
    for (auto& cell : row.cells) {
      const auto size = reader.varint();
      cell = size == 0 ? std::nullopt : std::optional(reader.bytes(size - 1));
    }
    (arrays ? *arrays : arrays.emplace(columns_, target_)).add(row);
  }
  return arrays;
}

}  // namespace flexi::connectors::postgres
