// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/tables.hpp"

namespace flexi::stores::journal {

using core::Result;

core::BatchRow read_batch_row(const Statement& row) {
  return {.flow = row.integer(0),
          .first = offset_at(row, 1),
          .end = offset_at(row, 2),
          .targets = decode_targets(row.text_view(3)),
          .appended_at = time_at(row, 4),
          .hops = row.text(5),
          .bytes = row.integer(6)};
}

Result<core::BatchRow> read_whole_batch(const Statement& row) {
  auto batch_row = read_batch_row(row);
  FLEXI_TRY(decompress_batch(batch_row, row.text_view(7)));
  return batch_row;
}

core::HeldRow read_held(const Statement& row) {
  return {.serial = row.integer(0),
          .flow = row.integer(1),
          .cursor = row.integer(2),
          .id = row.text(3),
          .state = static_cast<core::HeldRow::State>(row.integer(4)),
          .at = time_at(row, 5),
          .attempts = row.integer(6),
          .reason = row.text(7),
          .entry = row.text(8)};
}

core::SpanRow read_span(const Statement& row) {
  return {row.integer(0), offset_at(row, 1), offset_at(row, 2) * 4, offset_at(row, 3) * 4 + 3};
}

core::DeliveryRow read_delivery(const Statement& row) {
  return {.flow = row.integer(0),
          .cursor = row.integer(1),
          .first = offset_at(row, 2),
          .end = offset_at(row, 3),
          .at = time_at(row, 4),
          .outcomes = row.text(5)};
}

core::SeenRow read_seen(const Statement& row) { return {row.integer(0), row.integer(1), decode_ids(row.text_view(2))}; }

core::AttemptRow read_attempt(const Statement& row) {
  const std::chrono::microseconds duration(row.integer(5));
  return {.flow = row.integer(0),
          .cursor = row.integer(1),
          .id = row.text(2),
          .number = row.integer(3),
          .at = time_at(row, 4),
          .duration = duration,
          .status = static_cast<int>(row.integer(6)),
          .reason = row.text(7),
          .body = row.text(8)};
}

}  // namespace flexi::stores::journal
