// SPDX-License-Identifier: Apache-2.0
// The part of Supervisor that keeps this process's settings and the journal's endpoints in agreement.
#include "pipeline/cluster/supervisor.hpp"

#include "core/write_health.hpp"
#include "pipeline/cluster/assignment.hpp"
#include "pipeline/cluster/generation.hpp"
#include "pipeline/cluster/reports.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;
using core::Timestamp;

namespace {

constexpr std::chrono::milliseconds kSupervisorRetry{500}, kDrainCheckInterval{20};

/// The host is left out: a file that belongs to another one is not outdated.
bool has_same_address(const core::EndpointIdentity& stored, const core::EndpointIdentity& own) {
  return stored.address == own.address && stored.host.empty() == own.host.empty();
}

bool is_offered(const core::Members& members, core::RowId endpoint) {
  return std::ranges::any_of(members.nodes, [endpoint](auto& node) {
    return !node.expired && std::ranges::count(node.offered, endpoint) > 0;
  });
}

std::set<core::RowId> configured_by(const core::Members& members, const std::string& except) {
  std::set<core::RowId> all;
  const auto is_replaced = [&members](const core::NodeRow& node) {
    const auto place = node.id.substr(0, node.id.size() / 2);
    return node.expired && std::ranges::any_of(members.nodes, [&place](auto& other) {
             return !other.expired && other.id.starts_with(place);
           });
  };
  for (const auto& node : members.nodes)
    if (node.id != except && !is_replaced(node)) all.insert(node.configured.begin(), node.configured.end());
  return all;
}

OtherProcesses others_among(const core::Members& members, const std::string& self, const std::string& host) {
  return {.configured = configured_by(members, self), .own_host = host, .is_cluster = true};
}

}  // namespace

Supervisor::Supervisor(Pipeline::Impl& pipeline)
    : pipeline_(pipeline), environment_(pipeline.environment),
      task_(environment_.scheduler.create_dedicated_task("supervisor", [this] { return step(); })),
      membership_(environment_, {.adopt = [this](auto& changed) { return adopt(changed); },
                                 .report = [this] { return encode_report(own_status()); },
                                 .changed = [this] { wake(); }}) {
  // The stored flows decide which actions need a spec.
  if (const auto stored = environment_.journal.load()) pipeline_.apply({}, stored.value());
}

Result<std::vector<std::string>> Supervisor::configure(std::vector<FlowSpec> specs) {
  if (!has_joined_) first_specs_ = specs;
  auto notes = pipeline_.configure(std::move(specs), {});
  membership_.start();
  if (notes) {
    has_joined_ = true;
    first_specs_.clear();
  }
  update();
  if (notes || has_joined_) return notes;
  return std::vector<std::string>{"the flows start once the journal is available: " + notes.error().message};
}

Result<OtherProcesses> Supervisor::other_processes() {
  FLEXI_TRY(membership_.heartbeat());
  FLEXI_TRY(membership_.poll());
  if (membership_.generation() != pipeline_.generation) return other_generation();
  return others_among(*membership_.members(), membership_.id(), environment_.cluster.host);
}

Result<void> Supervisor::prepare(Reconciliation& plan) {
  auto& changes = plan.changes;
  for (const auto& row : changes.sources) changes.revoked.push_back(row.id);
  for (const auto& row : changes.cursors)
    if (row.parked) changes.revoked.push_back(row.id);
  auto configured = plan.addresses;
  configured.insert(configured.end(), plan.parallelism_markers.begin(), plan.parallelism_markers.end());
  for (const auto& action : plan.actions) {
    configured.insert(configured.end(), action.cursors.begin(), action.cursors.end());
    for (const auto& source : action.sources)
      if (source.waiting.empty()) configured.push_back(source.row.id);
  }
  std::ranges::sort(configured);
  ++generation_;
  loaded_configuration_.reset();
  return membership_.announce(std::move(configured), offered_);
}

void Supervisor::update() {
  loaded_configuration_.reset();
  if (has_joined_) (void)supervise();
  wake();
}

Timestamp Supervisor::step() {
  std::lock_guard lock(pipeline_.administration);
  const auto done = supervise();
  const auto now = environment_.scheduler.now();
  if (!done && !membership_.outage() && !pipeline_.stopped)
    environment_.log.warning("the flows of this process cannot be updated",
                             {{"because", done.error().message}, {"detail", done.error().detail}});
  if (!done) return now + kSupervisorRetry;
  return std::ranges::any_of(holdings_, [](auto& entry) { return entry.second.is_leaving; })
             ? now + kDrainCheckInterval
             : Scheduler::kWhenWoken;
}

Result<void> Supervisor::supervise() {
  stop_tasks(nullptr);
  if (const auto error = membership_.outage()) return *error;
  if (membership_.generation() != pipeline_.generation) {
    FLEXI_TRY(enter_generation());
  }
  if (!has_joined_) {
    FLEXI_TRY(pipeline_.configure(first_specs_, {}));
    has_joined_ = true;
    first_specs_.clear();
  }
  if (loaded_configuration_ != membership_.configuration()) {
    FLEXI_TRY(load());
  }
  FLEXI_TRY(reconfigure_if_needed());
  FLEXI_TRY(announce());
  const auto members = membership_.members();
  const auto wanted = wanted_slots(*members);
  stop_tasks(&wanted);
  FLEXI_TRY(change_leases(*members, wanted));
  FLEXI_TRY(start_tasks());
  choose_maintainers(*membership_.members());
  FLEXI_TRY(divide_sources());
  return park_abandoned();
}

Result<void> Supervisor::enter_generation() {
  const auto generation = membership_.generation();
  if (has_joined_.exchange(false)) first_specs_ = pipeline_.specs;
  for (const auto& [id, holding] : holdings_) holding.lease->forfeit();
  stop_tasks(nullptr);  // its lock also waits for callers that have passed outage()
  offered_.clear();
  FLEXI_TRY(const auto stored, environment_.journal.load());
  if (!has_generation(stored, generation)) return other_generation();
  {
    std::unique_lock lock(pipeline_.mutex);
    pipeline_.generation = generation;
  }
  bool is_rewound = false;
  for (auto* running : pipeline_.all_flows()) {
    running->writer.set_maintainer(false, {});
    running->writer.withdraw(0);  // refuses the waiting callers, because the flow's id may now be another action's
    const auto writes = running->flow.lock_writes();
    is_rewound |= running->flow.reset(generation, stored);
  }
  if (is_rewound)
    environment_.log.warning("the journal was rewound",
                             {{"note", "a restore or failover has lost commits, and the flows resume from the earlier "
                                       "state: docs/deployment/cluster.md"}});
  return core::ok();
}

Result<void> Supervisor::load() {
  const auto configuration = membership_.configuration();
  FLEXI_TRY(auto stored, environment_.journal.load());
  if (!has_generation(stored, pipeline_.generation)) return other_generation();
  stored_ = std::move(stored);
  addresses_ = AddressBook(stored_.sources);
  loaded_configuration_ = configuration;
  pipeline_.apply({}, stored_);
  std::unique_lock lock(pipeline_.mutex);
  pipeline_.epoch = stored_.epoch;
  pipeline_.paused_sources.clear();
  for (const auto& source : pipeline_.sources) {
    const auto* row = stored_source(source.id);
    if (row) pipeline_.retained.set_checkpoint(source.spec.identity.label, row->checkpoint);
    const auto pause = std::ranges::find(stored_.pauses, source.id, &core::PauseRow::endpoint);
    if (row && pause != stored_.pauses.end())
      pipeline_.paused_sources.push_back(paused_status(source.action, source.spec, *row, pause->reason));
  }
  return core::ok();
}

const core::SourceRow* Supervisor::stored_source(core::RowId id) const {
  const auto found = std::ranges::find(stored_.sources, id, &core::SourceRow::id);
  return found == stored_.sources.end() ? nullptr : &*found;
}

/// Others may have parked this process's endpoints while it was away, decided on a waiting source, or left with their
/// newer settings.
Result<void> Supervisor::reconfigure_if_needed() {
  if (pipeline_.stopped) return core::ok();
  const auto members = membership_.members();
  bool needed = !pipeline_.waiting_sources.empty() && reconciled_configuration_ != membership_.configuration(),
       outdated = false;
  const auto others = others_among(*members, membership_.id(), environment_.cluster.host);
  const auto compare = [&](core::RowId id, const core::EndpointIdentity& stored, const core::EndpointIdentity& own) {
    if (has_same_address(stored, own)) return;
    if (stored.address != own.address) needed |= addresses_.may_replace(id, own, others);
    else outdated |= !is_offered(*members, id);
  };
  for (const auto& source : pipeline_.sources) {
    const auto* row = stored_source(source.id);
    needed |= !row || row->retired;
    if (row) compare(source.id, row->identity, source.spec.identity);
  }
  for (const auto& destination : pipeline_.destinations) {
    const auto row = std::ranges::find(stored_.cursors, destination.id, &core::CursorRow::id);
    if (row == stored_.cursors.end() || row->parked) needed = true;
    else compare(destination.id, row->identity, destination.spec.identity);
  }
  const auto now = environment_.scheduler.now();
  outdated_since_ = outdated ? std::optional(outdated_since_.value_or(now)) : std::nullopt;
  if (!needed && now < outdated_since_.value_or(now) + Membership::kGrace) return core::ok();
  const auto configuration = membership_.configuration();
  FLEXI_TRY(pipeline_.configure(pipeline_.specs, {}));
  reconciled_configuration_ = configuration;
  return load();
}

Result<void> Supervisor::announce() {
  follow_layout();
  std::vector<core::RowId> configured;
  offered_.clear();
  const auto add = [&](core::RowId id, const core::EndpointIdentity* stored, const core::EndpointIdentity& own) {
    configured.push_back(id);
    if (const auto number = addresses_.number_of(id, own)) configured.push_back(*number);
    if (stored && stored->address == own.address && stored->host == own.host) offered_.push_back(id);
  };
  for (const auto& source : pipeline_.sources) {
    const auto* row = stored_source(source.id);
    const bool may_read = row && pipeline_.reading && !pipeline_.stopped && pipeline_.may_read(source) &&
                          std::ranges::count(stored_.pauses, source.id, &core::PauseRow::endpoint) == 0;
    add(source.id, may_read ? &row->identity : nullptr, source.spec.identity);
    if (source.spec.parallelism > 0) configured.push_back(parallelism_marker(source.id, source.spec.parallelism));
  }
  for (const auto& destination : pipeline_.destinations) {
    const auto row = std::ranges::find(stored_.cursors, destination.id, &core::CursorRow::id);
    const auto is_its_part = [&destination](const auto& held) { return root_of(held.first) == destination.id; };
    const bool may_send = row != stored_.cursors.end() && !row->parked &&
                          (!pipeline_.stopped || std::ranges::any_of(holdings_, is_its_part));
    add(destination.id, may_send ? &row->identity : nullptr, destination.spec.identity);
  }
  std::ranges::sort(configured);
  std::ranges::sort(offered_);
  return membership_.announce(std::move(configured), offered_);
}

/// The last process that named a destination may have left without a reload.
Result<void> Supervisor::park_abandoned() {
  const auto find_abandoned = [this] {
    auto cursors = pipeline_.all_cursors();
    std::erase_if(cursors, [named = configured_by(*membership_.members(), {})](auto& row) {
      return row.parked || named.contains(root_of(row.id));
    });
    return cursors;
  };
  if (pipeline_.stopped || find_abandoned().empty()) return core::ok();
  FLEXI_TRY(const auto lock, pipeline_.lock_journal({}));
  FLEXI_TRY(membership_.heartbeat());
  core::Transaction transaction{.cursors = find_abandoned()};
  if (transaction.cursors.empty()) return core::ok();
  for (auto& row : transaction.cursors) {
    row.parked = true;
    transaction.revoked.push_back(row.id);
  }
  FLEXI_TRY(pipeline_.commit(transaction));
  for (const auto& row : transaction.cursors)
    if (part_of(row.id) == 0 || row.counts.pending > 0)
      environment_.log.warning("the flows have changed",
                               {{"note",
                                 row.identity.label + " is no longer a destination in any process, so its backlog of " +
                                     std::to_string(row.counts.pending + row.counts.delayed) + " is parked"}});
  return core::ok();
}

Result<void> Supervisor::refresh() {
  if (const auto error = outage()) return *error;
  FLEXI_TRY(membership_.poll());
  if (const auto error = outage()) return *error;
  return core::ok();
}

std::optional<core::Error> Supervisor::outage() const {
  const auto cause = membership_.outage();
  if (!cause && membership_.generation() == pipeline_.generation && has_joined_) return std::nullopt;
  auto error = core::unavailable(cause ? cause->message : "still connecting to the journal");
  error.retry_after = std::chrono::seconds(1);
  return error;
}

Status Supervisor::own_status() const {
  auto status = pipeline_.local_status();
  if (const auto* health = dynamic_cast<const core::WriteHealth*>(environment_.shared))
    status.outage = health->write_failure();
  return status;
}

Status Supervisor::status() const {
  auto status = own_status();
  const auto members = membership_.members();
  const auto error = outage();
  merge_reports(status, *members, {membership_.id(), environment_.cluster.name});
  if (error) status.outage = error->message;
  std::shared_lock lock(pipeline_.mutex);
  for (const auto& source : pipeline_.sources)
    if (const auto& identity = source.spec.identity;
        std::ranges::count(status.sources, identity.label, &SourceStatus::label) == 0)
      status.sources.push_back({source.action, identity.display, identity.label});
  pipeline_.retained.describe(status.sources);
  hide_partial_lag(status, *members);
  for (auto& row : status.sources) {
    if (!status.outage.empty() && row.state == SourceStatus::State::reading) {
      row.state = SourceStatus::State::failing;
      row.reason = status.outage;
    }
  }
  lock.unlock();
  for (const auto& cursor : pipeline_.all_cursors()) {
    const auto row = std::ranges::find_if(status.destinations, [&cursor](auto& each) {
      return !each.parked && each.label == cursor.identity.label;
    });
    if (cursor.parked || row == status.destinations.end()) continue;
    if (error) row->failure = error->message;
    else if (row->owner.empty() && !cursor.identity.host.empty() && !is_offered(*members, root_of(cursor.id)))
      row->failure = "its file belongs to the host " + cursor.identity.host +
                     ", where no process delivers to it: start one there, or add ?shared=yes";
  }
  return status;
}

}  // namespace flexi::pipeline
