// SPDX-License-Identifier: Apache-2.0
#include "pipeline/rendered_batch.hpp"

#include "pipeline/ids.hpp"

namespace flexi::pipeline {

core::Entry rendered(core::Entry entry, drivers::changes::CellRenderer& renderer) {
  if (!entry.has_cells) return entry;
  const auto event = renderer.render(entry.schema, entry.record.value_bytes());
  if (event) entry.record = event.value();
  else entry.defect = drivers::changes::kDamagedCells;
  entry.has_cells = false;
  const auto& layout = renderer.layout();
  entry.schema = event && layout.is_plain_row() ? std::string_view(layout.event.source) : "";
  entry.position_id.checksum = position_id(entry.position_id.checksum, 0, entry.record).checksum;
  return entry;
}

namespace {

core::Batch render_cells(const core::Batch& stored) {
  drivers::changes::CellRenderer renderer;
  core::Batch batch;
  for (std::size_t i = 0; i < stored.size(); ++i) batch.add(rendered(stored[i], renderer));
  return batch;
}

}  // namespace

const core::Batch& rendered(const core::Batch& stored) { return stored.rendered(render_cells); }

}  // namespace flexi::pipeline
