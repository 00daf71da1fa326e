// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/tables.hpp"

namespace flexi::stores::journal {

using core::Result;

core::BatchRow read_batch_row(const Statement& row) {
  return {row.integer(0), offset_at(row, 1), offset_at(row, 2), decode_targets(row.text_view(3)), time_at(row, 4), row.text(5), row.integer(6)};
}

Result<core::BatchRow> read_whole_batch(const Statement& row) {
  auto batch_row = read_batch_row(row);
  FLEXI_TRY(decompress_batch(batch_row, row.text_view(7)));
  return batch_row;
}

core::HeldRow read_held(const Statement& row) {
  return {row.integer(0),  row.integer(1), row.integer(2), row.text(3), static_cast<core::HeldRow::State>(row.integer(4)),
          time_at(row, 5), row.integer(6), row.text(7),    row.text(8)};
}

core::SpanRow read_span(const Statement& row) { return {row.integer(0), offset_at(row, 1), offset_at(row, 2) * 4, offset_at(row, 3) * 4 + 3}; }

core::DeliveryRow read_delivery(const Statement& row) {
  return {row.integer(0), row.integer(1), offset_at(row, 2), offset_at(row, 3), time_at(row, 4), row.text(5)};
}

core::SeenRow read_seen(const Statement& row) { return {row.integer(0), row.integer(1), decode_ids(row.text_view(2))}; }

core::AttemptRow read_attempt(const Statement& row) {
  const std::chrono::microseconds duration(row.integer(5));
  return {row.integer(0), row.integer(1), row.text(2), row.integer(3), time_at(row, 4), duration, static_cast<int>(row.integer(6)), row.text(7), row.text(8)};
}

}  // namespace flexi::stores::journal
