// SPDX-License-Identifier: Apache-2.0
// The part of Supervisor that changes the number of an action's parts (parts.hpp), once all processes agree on it.
// Until then, each runs the parts that the journal has, whatever its own setting is.
#include <algorithm>

#include "pipeline/cluster/assignment.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

std::size_t count_readers(const core::Members& members, core::RowId source) {
  return static_cast<std::size_t>(std::ranges::count_if(members.leases, [&](const auto& lease) {
    return root_of(lease.endpoint) == source && holder_of(members, lease);
  }));
}

bool is_first_with(const core::Members& members, core::RowId source, const std::string& self) {
  const auto first = std::ranges::find_if(members.nodes, [source](const auto& node) {
    return !node.expired && std::ranges::count(node.configured, source) > 0;
  });
  return first != members.nodes.end() && first->id == self;
}

}  // namespace

/// A part runs in one process, so no other waits for its commits.
bool Supervisor::adopt(const core::Journal::Snapshot& changed) {
  pipeline_.apply({}, changed);
  const std::shared_lock lock(pipeline_.mutex);
  const auto is_spread = [this](core::RowId id) {
    return part_of(id) == 0 && !(pipeline_.layout.flows.contains(id) && pipeline_.flows.at(id)->refuses_callers);
  };
  return std::ranges::any_of(changed.flows, is_spread, &core::FlowRow::id) ||
         std::ranges::any_of(changed.cursors, is_spread, &core::CursorRow::flow);
}

void Supervisor::follow_layout() {
  auto layout = Layout::of(stored_);
  if (layout != pipeline_.layout) ++generation_;
  if (layout_generation_ != generation_) pipeline_.adopt_layout(std::move(layout));
  layout_generation_ = generation_;
  pipeline_.plan_divisions([this](const auto& source) { return is_agreed(source); });
}

bool Supervisor::is_agreed(const ConfiguredSource& source) const {
  return members_agree(*membership_.members(), source.id, source.spec.parallelism);
}

Result<void> Supervisor::divide_sources() {
  for (const auto& source : pipeline_.sources) {
    if (!pipeline_.is_ready_to_divide(source)) continue;
    const auto members = membership_.members();
    if (count_readers(*members, source.id) > 0 || !is_first_with(*members, source.id, membership_.id())) continue;
    FLEXI_TRY(const auto lock, pipeline_.lock_journal({}));
    FLEXI_TRY(membership_.heartbeat());
    if (!is_agreed(source)) continue;
    FLEXI_TRY(const bool is_divided, pipeline_.divide(source));
    if (is_divided) loaded_configuration_.reset();
  }
  return core::ok();
}

/// A division cannot revoke a lease that is created while it commits. Any lock waits for that commit.
Result<void> Supervisor::await_divisions() {
  constexpr core::RowId kNoFlow = -1;
  const auto may_be_divided = [](const auto& source) { return source.spec.is_divisible || source.spec.has_group; };
  if (std::ranges::none_of(pipeline_.sources, may_be_divided)) return core::ok();
  FLEXI_TRY(environment_.shared->lock({&kNoFlow, 1}));
  return core::ok();
}

void Supervisor::hide_partial_lag(Status& status, const core::Members& members) const {
  for (const auto& source : pipeline_.sources) {
    const auto parts = pipeline_.layout.source_parts(source.id);
    if (parts == 0 || count_readers(members, source.id) >= parts) continue;
    for (auto& row : status.sources)
      if (row.label == source.spec.identity.label) row.lag.reset();
  }
}

}  // namespace flexi::pipeline
