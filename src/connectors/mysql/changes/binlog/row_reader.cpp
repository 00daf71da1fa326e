// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/row_reader.hpp"

namespace flexi::connectors::mysql::binlog {

RowReader::RowReader(const TableMap& map, const Event& event)
    : map_(map), kind_(event.kind), in_(event.body), column_count_(in_.packed()),
      before_columns_(in_.bytes((column_count_ + 7) / 8)),
      after_columns_(kind_ == Event::Kind::update ? in_.bytes(before_columns_.size()) : before_columns_) {}

bool RowReader::has_column(std::size_t index) const {
  return kind_ != Event::Kind::partial_update && has_bit(before_columns_, index) && has_bit(after_columns_, index);
}

core::Result<bool> RowReader::next(RowImage& before, RowImage& after) {
  const auto remaining = in_.remaining();
  if (remaining == 0 && !in_.failed()) return false;
  if (kind_ != Event::Kind::insert) read_image(before_columns_, before);
  if (kind_ != Event::Kind::remove) read_image(after_columns_, after);
  if (in_.failed() || in_.remaining() == remaining || column_count_ != map_.columns.size()) return damaged("row");
  return true;
}

void RowReader::read_image(std::string_view present, RowImage& row) {
  row.assign(map_.columns.size(), std::nullopt);
  std::size_t count = 0;
  for (std::size_t i = 0; i < row.size(); ++i) count += has_bit(present, i) ? 1 : 0;
  const auto nulls = in_.bytes((count + 7) / 8);
  for (std::size_t i = 0, logged = 0; i < row.size(); ++i) {
    if (!has_bit(present, i) || has_bit(nulls, logged++)) continue;
    const auto& column = map_.columns[i];
    row[i] = in_.bytes(column.type >= LoggedColumn::Type::string ? in_.little(column.size) : column.size);
  }
}

}  // namespace flexi::connectors::mysql::binlog
