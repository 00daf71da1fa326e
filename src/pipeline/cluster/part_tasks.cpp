// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that changes the number of an action's parts (parts.hpp), and runs them outside a cluster.
#include <algorithm>
#include <set>

#include "core/part_checkpoint.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;

Result<void> Pipeline::Impl::commit_for_parts(core::Transaction transaction) {
  if (std::ranges::any_of(all_flows(), [](auto* each) { return part_of(each->flow.id()) > 0; })) {
    FLEXI_TRY(const auto stored, environment.journal.load());
    extend_to_parts(transaction, stored);
  }
  return commit(transaction);
}

void Pipeline::Impl::adopt_layout(Layout stored) {
  for (auto* each : all_flows()) {
    const auto root = root_of(each->flow.id());
    each->flow.set_part_count(stored.active_parts(root));
    std::map<core::RowId, Flow::Opener> openers;
    for (const auto& source : sources)
      if (source.flow == root) openers[source.id] = source.spec.open;
    each->flow.set_openers(std::move(openers));
    if (each->flow.id() == root) continue;
    const auto spec = std::ranges::find(specs, each->flow.row().action, &FlowSpec::action);
    const auto writes = each->flow.lock_writes();
    each->writer.configure(spec == specs.end() ? kRetentionOfRemovedActions : spec->retention, {});
  }
  const std::unique_lock lock(mutex);
  layout = std::move(stored);
}

void Pipeline::Impl::plan_divisions(const std::function<bool(const ConfiguredSource&)>& is_agreed) {
  std::map<core::RowId, std::size_t> planned;
  std::set<core::RowId> draining;
  for (const auto& source : sources) {
    const auto current = layout.source_parts(source.id);
    // It does not return to its consumer group, whose offsets are less exact than the journal's.
    const auto wanted = std::max<std::size_t>(source.spec.parallelism, current > 0 ? 1 : 0);
    if (wanted == current || !is_agreed(source)) continue;
    planned[source.id] = wanted;
    draining.insert(source.flow);
  }
  if (planned == divisions) return;
  for (auto* each : all_flows()) each->flow.set_draining(draining.contains(root_of(each->flow.id())));
  const std::unique_lock lock(mutex);
  divisions = std::move(planned);
}

bool Pipeline::Impl::may_read(const ConfiguredSource& source) const {
  return !divisions.contains(source.id) && (source.spec.is_divisible || layout.source_parts(source.id) <= 1);
}

bool Pipeline::Impl::is_ready_to_divide(const ConfiguredSource& source) const {
  if (stopped || !divisions.contains(source.id)) return false;
  return std::ranges::none_of(all_cursors(), [&](const auto& cursor) {
    return root_of(cursor.flow) == source.flow && delays_division(cursor, divisions.at(source.id));
  });
}

Result<bool> Pipeline::Impl::divide(const ConfiguredSource& source) {
  FLEXI_TRY(const auto stored, environment.journal.load());
  const auto row = std::ranges::find(stored.sources, source.id, &core::SourceRow::id);
  if (row == stored.sources.end() || row->identity.kind != source.spec.identity.kind) return false;
  const auto count = divisions.at(source.id);
  if (Layout::of(stored).source_parts(source.id) == count) return true;
  const auto transaction = divide_source(stored, source.id, count);
  if (!transaction) return false;
  FLEXI_TRY(commit(*transaction));
  environment.log.info("the partitions of a source are divided",
                       {{"label", source.spec.identity.label}, {"parts", count}});
  return true;
}

Result<DestinationSpec> Pipeline::Impl::spec_of_part(const ConfiguredDestination& destination, std::size_t part) const {
  auto spec = destination.spec;
  spec.sending.rate /= static_cast<double>(layout.active_parts(destination.flow));
  if (part == 0 || !spec.steps) return spec;
  spec.into = &flow(in_part(destination.flow, part));
  if (spec.recompile) {
    FLEXI_TRY(spec.steps, spec.recompile());
  }
  return spec;
}

void Pipeline::Impl::remove_readers(core::RowId source) {
  std::vector<std::unique_ptr<SourceReader>> stopping;  // destroyed after the lock is released
  const std::unique_lock lock(mutex);
  for (auto& [id, reader] : readers)
    if (root_of(id) == source) stopping.emplace_back(std::move(reader))->request_stop();
  std::erase_if(readers, [](const auto& entry) { return !entry.second; });
}

bool Pipeline::Impl::has_parts(const SourceSpec& spec, const core::SourceRow& row) {
  return spec.parallelism > 0 || core::PartCheckpoint::decode(row.checkpoint);
}

Result<void> Pipeline::Impl::start_parts(const Reconciliation& plan) {
  if (!plan.has_parts && layout.flows.empty() && divisions.empty()) return core::ok();
  if (!divider) divider = environment.scheduler.create_dedicated_task("divider", [this] { return divide_locally(); });
  are_parts_outdated = true;
  divider->wake();
  return update_parts();
}

Result<void> Pipeline::Impl::update_parts() {
  FLEXI_TRY(const auto stored, environment.journal.load());
  adopt_layout(Layout::of(stored));
  plan_divisions([](const auto&) { return true; });
  for (const auto& [source, count] : divisions) remove_readers(source);
  FLEXI_TRY(start_part_senders());
  start_part_readers(stored);
  are_parts_outdated = false;
  return core::ok();
}

Result<void> Pipeline::Impl::start_part_senders() {
  for (const auto& destination : destinations) {
    if (!layout.flows.contains(destination.flow)) continue;
    for (std::size_t part = 0; part < layout.stored_parts(destination.flow); ++part) {
      FLEXI_TRY(auto spec, spec_of_part(destination, part));
      if (part > 0 && spec.ordered && spec.reopen) {
        FLEXI_TRY(spec.ordered, spec.reopen());
      }
      const auto cursor = in_part(destination.id, part);
      auto& own_flow = flow(in_part(destination.flow, part));
      const std::unique_lock lock(mutex);
      auto& sender = senders[cursor];
      if (!sender)
        sender = std::make_unique<Sender>(own_flow, metrics, cursor, epoch + "-" + std::to_string(cursor), nullptr);
      sender->set_destination(std::move(spec));
    }
  }
  return core::ok();
}

void Pipeline::Impl::start_part_readers(const core::Journal::Snapshot& stored) {
  for (const auto& source : sources) {
    if (!may_read(source) || std::ranges::count(stored.pauses, source.id, &core::PauseRow::endpoint) > 0) continue;
    const bool write_through = std::ranges::find(specs, source.action, &FlowSpec::action)->write_through;
    for (std::size_t part = 0; part < layout.source_parts(source.id); ++part) {
      const auto row = source_of_part(stored, in_part(source.id, part));
      auto& own = running(row.flow);
      const std::unique_lock lock(mutex);
      auto& reader = readers[row.id];
      if (!reader)
        reader = std::make_unique<SourceReader>(own.flow, own.writer, losses, row, source.spec, write_through, nullptr);
      if (reading) reader->start();
    }
  }
}

core::Timestamp Pipeline::Impl::divide_locally() {
  constexpr std::chrono::milliseconds kBacklogCheckInterval{50}, kRetryDelay{2000};
  const std::lock_guard lock(administration);
  if (stopped) return Scheduler::kWhenWoken;
  const auto done = [this]() -> Result<void> {
    for (const auto& source : sources) {
      if (!is_ready_to_divide(source)) continue;
      FLEXI_TRY(const bool is_divided, divide(source));
      are_parts_outdated |= is_divided;
    }
    return are_parts_outdated ? update_parts() : core::ok();
  }();
  const auto now = environment.scheduler.now();
  if (done) return divisions.empty() ? Scheduler::kWhenWoken : now + kBacklogCheckInterval;
  environment.log.warning("the parts of a flow cannot be started", {{"because", done.error().message}});
  return now + kRetryDelay;
}

}  // namespace flexi::pipeline
