// SPDX-License-Identifier: Apache-2.0
// The part of Supervisor that acquires and releases leases, and starts and stops their tasks.
#include "pipeline/cluster/assignment.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

/// So that all idle flows together are trimmed no more often than one.
constexpr std::chrono::seconds kIdleTrimShare{5};

}  // namespace

Supervisor::Slots Supervisor::wanted_slots(const core::Members& members) const {
  Slots wanted;
  for (const auto& [endpoint, node] : assign(members, 5 * membership_.heartbeat_interval() / 2, pipeline_.layout))
    if (node == membership_.id()) wanted[endpoint] = 0;
  for (const auto& source : pipeline_.sources) {
    // Members would disagree on when the ids of an earlier release end.
    if (!source.spec.has_group || wanted.contains(source.id) || !std::ranges::binary_search(offered_, source.id) ||
        stored_source(source.id)->digest_ids_left > 0 || pipeline_.layout.source_parts(source.id) > 0)
      continue;
    const auto held = holdings_.find(source.id);
    auto slot = held == holdings_.end() ? 0 : held->second.lease->row().slot;
    const auto is_taken = [&](const core::NodeRow* holder) { return holder && holder->id != membership_.id(); };
    while (slot == 0 || is_taken(holder_of(members, find_lease(members, source.id, slot)))) ++slot;
    wanted[source.id] = slot;
  }
  return wanted;
}

void Supervisor::stop_tasks(const Slots* wanted) {
  // Both are destroyed after the lock is released, which waits for the tasks.
  std::vector<std::unique_ptr<SourceReader>> readers;
  std::vector<std::unique_ptr<Sender>> senders;
  std::unique_lock lock(pipeline_.mutex);
  for (auto next = holdings_.begin(); next != holdings_.end();) {
    const auto current = next++;
    auto& [id, holding] = *current;
    holding.is_leaving |= wanted && (!wanted->contains(id) || wanted->at(id) != holding.lease->row().slot);
    if (!holding.is_leaving && !holding.lease->is_forfeited()) continue;
    if (const auto sender = pipeline_.senders.find(id); sender != pipeline_.senders.end()) {
      sender->second->set_destination({});
      if (!holding.lease->is_forfeited() && !sender->second->is_idle()) continue;
      senders.push_back(std::move(pipeline_.senders.extract(sender).mapped()));
    }
    if (auto reader = pipeline_.readers.extract(id)) readers.emplace_back(std::move(reader.mapped()))->request_stop();
    holdings_.erase(current);
  }
  lock.unlock();
}

Result<void> Supervisor::change_leases(const core::Members& members, const Slots& wanted) {
  const auto& self = membership_.id();
  std::vector<core::LeaseRow> changes;
  for (const auto& row : members.leases) {
    const auto held = holdings_.find(row.endpoint);
    if (held != holdings_.end() && held->second.lease->row().slot == row.slot) {
      if (row.token == held->second.lease->row().token &&
          std::exchange(held->second.retries, row.retries) != row.retries)
        pipeline_.retry_locally(row.endpoint);
    } else if (row.node == self && (!wanted.contains(row.endpoint) || wanted.at(row.endpoint) != row.slot)) {
      changes.emplace_back(row).node.clear();
    }
  }
  for (const auto& [endpoint, slot] : wanted) {
    const auto row = find_lease(members, endpoint, slot);
    if (const auto* holder = holder_of(members, row); !holdings_.contains(endpoint) && (!holder || holder->id == self))
      changes.emplace_back(row).node = self;
  }
  if (changes.empty()) return core::ok();
  FLEXI_TRY(const auto changed, environment_.shared->change_leases(self, changes));
  for (const auto& row : changed)
    if (row.node == self)
      holdings_[row.endpoint] = {membership_.track(row, stored_source(row.endpoint) != nullptr), row.retries};
  return membership_.heartbeat();
}

Result<void> Supervisor::start_tasks() {
  const auto is_unstarted = [this](auto& entry) {
    return !pipeline_.readers.contains(entry.first) && !pipeline_.senders.contains(entry.first);
  };
  if (std::ranges::any_of(holdings_, is_unstarted)) {
    FLEXI_TRY(await_divisions());
    FLEXI_TRY(load());
    FLEXI_TRY(announce());  // a pause or another address may have come before the acquisition
  }
  for (const auto& source : pipeline_.sources) {
    const auto parts = std::max<std::size_t>(pipeline_.layout.source_parts(source.id), 1);
    for (std::size_t part = 0; part < parts; ++part) start_reader(source, part);
  }
  for (const auto& destination : pipeline_.destinations)
    for (std::size_t part = 0; part < pipeline_.layout.stored_parts(destination.flow); ++part) {
      FLEXI_TRY(start_sender(destination, part));
    }
  return core::ok();
}

void Supervisor::start_reader(const ConfiguredSource& source, std::size_t part) {
  const auto id = in_part(source.id, part);
  const auto held = holdings_.find(id);
  if (held == holdings_.end() || pipeline_.readers.contains(id) || !std::ranges::binary_search(offered_, source.id))
    return;
  const auto& lease = held->second.lease;
  const bool is_additional_member = lease->row().slot > 0;
  if (is_additional_member && pipeline_.layout.source_parts(source.id) > 0) return;
  auto row = source_of_part(stored_, id);
  if (is_additional_member) row.checkpoint.clear();
  auto& running = pipeline_.running(row.flow);
  std::unique_lock lock(pipeline_.mutex);
  auto& reader = pipeline_.readers[id];
  reader =
      std::make_unique<SourceReader>(running.flow, running.writer, pipeline_.losses, row, source.spec, false, lease);
  reader->start();
  membership_.report_soon();
}

Result<void> Supervisor::start_sender(const ConfiguredDestination& destination, std::size_t part) {
  const auto id = in_part(destination.id, part);
  const auto held = holdings_.find(id);
  if (held == holdings_.end() || held->second.is_leaving || held->second.generation == generation_ ||
      !std::ranges::binary_search(offered_, destination.id))
    return core::ok();
  auto& holding = held->second;
  const auto writer = stored_.epoch + "-" + std::to_string(id);
  FLEXI_TRY(auto spec, pipeline_.spec_of_part(destination, part));
  if (spec.ordered && spec.reopen) {
    if (holding.prototype != spec.ordered) {
      FLEXI_TRY(holding.opened, spec.reopen());
      holding.opened->set_fence(writer, holding.lease->row().token);
      holding.prototype = spec.ordered;
    }
    spec.ordered = holding.opened;
  }
  auto& flow = pipeline_.flow(in_part(destination.flow, part));
  std::unique_lock lock(pipeline_.mutex);
  auto& sender = pipeline_.senders[id];
  if (!sender) sender = std::make_unique<Sender>(flow, pipeline_.metrics, id, writer, holding.lease);
  sender->set_destination(std::move(spec));
  holding.generation = generation_;
  membership_.report_soon();
  return core::ok();
}

/// A flow is maintained by the owner of its first destination that has one, and otherwise by the first process that
/// knows its settings.
void Supervisor::choose_maintainers(const core::Members& members) {
  const auto flows = pipeline_.all_flows();
  for (auto* running : flows) {
    const auto cursors = running->flow.active_cursors();
    const core::NodeRow* maintainer = nullptr;
    for (const auto cursor : cursors)
      if (!maintainer) maintainer = holder_of(members, find_lease(members, cursor, 0));
    for (const auto& node : members.nodes)
      if (!maintainer && !node.expired &&
          (cursors.empty() || std::ranges::count(node.configured, root_of(cursors.front())) > 0))
        maintainer = &node;
    running->writer.set_maintainer(maintainer && maintainer->id == membership_.id(),
                                   kIdleTrimShare * (std::ssize(flows) - 1));
  }
}

}  // namespace flexi::pipeline
