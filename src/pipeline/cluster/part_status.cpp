// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that shows the parts of an action (parts.hpp) as one.
#include <algorithm>

#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

namespace {

std::string counted_parts(std::size_t count) { return std::to_string(count) + (count == 1 ? " part" : " parts"); }

}  // namespace

QuotaStatus Pipeline::Impl::quota_of(core::RowId root) const {
  auto sum = flows.at(root)->flow.quota();
  for (std::size_t index = 1; index < layout.stored_parts(root); ++index) {
    const auto part = flows.at(in_part(root, index))->flow.quota();
    sum.messages += part.messages;
    sum.bytes += part.bytes;
    sum.journal_bytes += part.journal_bytes;
    if (index >= layout.active_parts(root)) continue;
    sum.full |= part.full;
    sum.disk_full |= part.disk_full;
    sum.dead_letters_fill_disk |= part.dead_letters_fill_disk;
    sum.fill = std::max(sum.fill, part.fill);
  }
  return sum;
}

void Pipeline::Impl::describe_parts(Status& status) const {
  const std::shared_lock lock(mutex);
  for (const auto& source : sources) {
    const auto current = layout.source_parts(source.id), wanted = std::max<std::size_t>(source.spec.parallelism, 1);
    if (current == 0 && source.spec.parallelism == 0) continue;
    const auto& identity = source.spec.identity;
    auto row = std::ranges::find(status.sources, identity.label, &SourceStatus::label);
    if (row == status.sources.end())
      row = status.sources.insert(row, {source.action, identity.display, identity.label});
    if (current > 0) row->position += (row->position.empty() ? "in " : ", in ") + counted_parts(current);
    if (current == wanted) continue;
    if (!divisions.contains(source.id)) {
      row->position += " (" + counted_parts(wanted) + " once all processes have this release and setting)";
    } else if (row->state != SourceStatus::State::paused) {
      row->state = SourceStatus::State::waiting;
      row->reason = "it continues in " + counted_parts(wanted) + " once its backlog is delivered";
      row->lag = row->lag_seconds = std::nullopt;
    }
  }
}

}  // namespace flexi::pipeline
