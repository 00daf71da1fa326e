// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/parts.hpp"

#include <algorithm>

#include "core/part_checkpoint.hpp"
#include "core/progress.hpp"

namespace flexi::pipeline {

using core::PartCheckpoint;

namespace {

/// Requires that it exists.
template <class Row>
const Row& row_with_id(const std::vector<Row>& rows, core::RowId id) {
  return *std::ranges::find(rows, id, &Row::id);
}

core::CursorRow cursor_in_part(const core::CursorRow& root, const core::FlowRow& part) {
  return {.id = in_part(root.id, part_of(part.id)),
          .flow = part.id,
          .identity = root.identity,
          .parked = root.parked,
          .progress = core::Progress{.next = part.end}.encode()};
}

void stage_new_part(core::Transaction& transaction, const core::Journal::Snapshot& stored, core::RowId id) {
  const auto& root = row_with_id(stored.flows, root_of(id));
  const auto& part = transaction.flows.emplace_back(core::FlowRow{id, root.action, root.first_action});
  for (const auto& cursor : stored.cursors) {
    if (cursor.flow != root.id) continue;
    transaction.cursors.push_back(cursor_in_part(cursor, part));
    for (const auto& pause : stored.pauses)
      if (pause.endpoint == cursor.id) transaction.pauses.push_back({transaction.cursors.back().id, pause.reason});
  }
}

/// The offsets of all parts together.
PartCheckpoint joined_checkpoint(const core::Journal::Snapshot& stored, const core::SourceRow& root) {
  auto all = PartCheckpoint::decode(root.checkpoint).value_or(PartCheckpoint{.has_begun = !root.checkpoint.empty()});
  for (std::size_t index = 1; index < all.count; ++index) {
    auto part = PartCheckpoint::decode(row_with_id(stored.sources, in_part(root.id, index)).checkpoint).value();
    all.has_begun |= part.has_begun;
    all.offsets.merge(part.offsets);
    all.last_records.merge(part.last_records);
  }
  return all;
}

core::SourceRow source_in_part(core::SourceRow root, std::size_t part, std::string checkpoint) {
  root.id = in_part(root.id, part);
  root.flow = in_part(root.flow, part);
  root.retired |= part > 0;
  root.checkpoint = std::move(checkpoint);
  return root;
}

std::size_t parallelism_of(const core::NodeRow& node, core::RowId source) {
  for (const auto id : node.configured)
    if (id > kUnderstandsParts && root_of(id) == source) return part_of(id - kUnderstandsParts);
  return 0;
}

}  // namespace

Layout Layout::of(const core::Journal::Snapshot& stored) {
  Layout layout;
  for (const auto& row : stored.flows)
    if (part_of(row.id) > 0) ++layout.flows[root_of(row.id)].stored_parts;
  for (const auto& row : stored.sources) {
    const auto checkpoint = row.retired ? std::nullopt : PartCheckpoint::decode(row.checkpoint);
    if (!checkpoint) continue;
    layout.sources[row.id] = checkpoint->count;
    auto& flow = layout.flows[row.flow];
    flow.active_parts = std::max(flow.active_parts, checkpoint->count);
    flow.sources.push_back(row.id);
  }
  for (const auto& row : stored.cursors)
    if (layout.flows.contains(row.flow)) layout.flows[row.flow].cursors.push_back(row.id);
  return layout;
}

void remove_parts(core::Journal::Snapshot& stored) {
  const auto is_of_part = [](const auto& row) { return part_of(row.id) > 0; };
  std::erase_if(stored.flows, is_of_part);
  std::erase_if(stored.cursors, is_of_part);
  std::erase_if(stored.sources, is_of_part);
}

void extend_to_parts(core::Transaction& transaction, const core::Journal::Snapshot& stored) {
  const auto roots = transaction;
  for (const auto& part : stored.flows) {
    if (part_of(part.id) == 0) continue;
    for (const auto& row : roots.flows)
      if (row.id == root_of(part.id)) transaction.flows.emplace_back(part).action = row.action;
    for (const auto& row : roots.cursors)
      if (row.flow == root_of(part.id)) transaction.cursors.push_back(cursor_in_part(row, part));
  }
  const auto extend_signals = [&](core::RowId id) {
    if (part_of(id) == 0) return;
    if (std::ranges::count(roots.revoked, root_of(id)) > 0) transaction.revoked.push_back(id);
    if (std::ranges::count(roots.retried, root_of(id)) > 0) transaction.retried.push_back(id);
    for (const auto& pause : roots.pauses)
      if (pause.endpoint == root_of(id)) transaction.pauses.push_back({id, pause.reason});
  };
  for (const auto& row : stored.cursors) extend_signals(row.id);
  for (const auto& row : stored.sources) extend_signals(row.id);
}

core::SourceRow source_of_part(const core::Journal::Snapshot& stored, core::RowId id) {
  const auto& own = row_with_id(stored.sources, id);
  auto row = source_in_part(row_with_id(stored.sources, root_of(id)), part_of(id), own.checkpoint);
  row.digest_ids_left = own.digest_ids_left;
  return row;
}

std::string checkpoint_on_return(const std::string& current, const std::string& saved) {
  if (PartCheckpoint::decode(current)) return current;  // it has the offsets of all addresses
  auto former = PartCheckpoint::decode(saved);
  if (!former) return saved;
  former->count = 1;
  return former->encode();
}

bool delays_division(const core::CursorRow& cursor, std::size_t count) {
  const bool keeps_partitions = count == 1 && part_of(cursor.id) == 0;
  return !keeps_partitions && !cursor.parked && cursor.counts.pending > 0;
}

std::optional<core::Transaction> divide_source(const core::Journal::Snapshot& stored, core::RowId source,
                                               std::size_t count) {
  const auto& root = row_with_id(stored.sources, source);
  for (const auto& cursor : stored.cursors)
    if (root_of(cursor.flow) == root.flow && delays_division(cursor, count)) return std::nullopt;

  core::Transaction transaction{.revoked = {source}};
  extend_to_parts(transaction, stored);
  for (auto index = Layout::of(stored).stored_parts(root.flow); index < count; ++index)
    stage_new_part(transaction, stored, in_part(root.flow, index));
  const auto all = joined_checkpoint(stored, root);
  for (std::size_t index = 0; index < count; ++index) {
    PartCheckpoint part{.index = index, .count = count, .has_begun = all.has_begun, .last_records = all.last_records};
    for (const auto& entry : all.offsets)
      if (part.owns(entry.first.partition)) part.offsets.insert(entry);
    transaction.sources.push_back(source_in_part(root, index, part.encode()));
  }
  return transaction;
}

bool members_agree(const core::Members& members, core::RowId source, std::size_t parallelism) {
  return std::ranges::all_of(members.nodes, [&](const core::NodeRow& node) {
    const bool has_vote = !node.expired && std::ranges::count(node.configured, source) > 0;
    return !has_vote || parallelism_of(node, source) == parallelism;
  });
}

}  // namespace flexi::pipeline
