// SPDX-License-Identifier: Apache-2.0
#include "pipeline/pipeline.hpp"

#include <algorithm>
#include <set>

#include "drivers/wire/cell_hop.hpp"
#include "drivers/wire/query_id.hpp"
#include "pipeline/admin/lineage.hpp"
#include "pipeline/cluster/generation.hpp"
#include "pipeline/cluster/reports.hpp"
#include "pipeline/ids.hpp"
#include "pipeline/intake/kept_origin.hpp"
#include "pipeline/pipeline_impl.hpp"
#include "runtime/async/completion.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using core::Result;
using drivers::wire::QueryId;

SourceStatus paused_status(const std::string& action, const SourceSpec& spec, const core::SourceRow& row,
                           const std::string& reason) {
  SourceStatus status{action, spec.identity.display, spec.identity.label, SourceStatus::State::paused, reason};
  if (spec.describe_position) status.position = spec.describe_position(row.checkpoint, row.reader);
  return status;
}

RunningFlow& Pipeline::Impl::running(core::RowId id) const {
  std::shared_lock lock(mutex);
  return *flows.at(id);
}

std::vector<RunningFlow*> Pipeline::Impl::all_flows() const {
  std::shared_lock lock(mutex);
  std::vector<RunningFlow*> all;
  for (const auto& [id, running] : flows) all.push_back(running.get());
  return all;
}

std::vector<core::CursorRow> Pipeline::Impl::all_cursors() const {
  std::shared_lock lock(mutex);
  std::vector<core::CursorRow> all;
  for (const auto& [id, running] : flows)
    for (auto& cursor : running->flow.cursors()) all.push_back(std::move(cursor));
  return all;
}

void Pipeline::Impl::apply(const core::Transaction& transaction, const core::Journal::Snapshot& changed) {
  for (auto row : environment.shared ? changed.flows : transaction.flows) {
    if (std::shared_lock lock(mutex); flows.contains(row.id)) continue;
    std::unique_lock lock(mutex);
    if (generation_of(row.version) != generation) continue;
    if (auto& added = flows[row.id]; !added)
      added = std::make_unique<RunningFlow>(environment, metrics, std::move(row));
  }
  for (auto* each : all_flows()) each->flow.apply(transaction, changed);
}

Result<void> Pipeline::Impl::commit(const core::Transaction& transaction) {
  FLEXI_TRY(const auto changed, environment.commit(transaction));
  apply(transaction, changed);
  return core::ok();
}

Result<std::unique_ptr<core::SharedJournal::Lock>> Pipeline::Impl::lock_journal(const std::vector<core::RowId>& ids) {
  if (!environment.shared) return nullptr;
  FLEXI_TRY(auto lock, environment.shared->lock(ids));
  if (lock->state.flows.size() < std::set(ids.begin(), ids.end()).size() || !has_generation(lock->state, generation))
    return other_generation();
  apply({}, lock->state);
  return lock;
}

void Pipeline::Impl::stop_readers_missing_from(const std::vector<FlowSpec>& wanted) {
  std::vector<std::unique_ptr<SourceReader>> stopping;  // destroyed after the lock is released
  std::unique_lock lock(mutex);
  for (auto& [id, reader] : readers) {
    const auto is_same = [&running = reader->spec()](const SourceSpec& spec) {
      return spec.identity == running.identity && spec.settings == running.settings && spec.origin == running.origin &&
             spec.parallelism == running.parallelism && spec.is_rereadable == running.is_rereadable;
    };
    const auto keeps_it = [&](const FlowSpec& action) {
      // A rename that has not taken effect yet may give the action another flow.
      const auto is_former = [&action](auto& entry) {
        return !action.renamed_from.empty() && entry.second->flow.row().action == action.renamed_from;
      };
      return std::any_of(action.sources.begin(), action.sources.end(), is_same) &&
             std::none_of(flows.begin(), flows.end(), is_former);
    };
    if (std::none_of(wanted.begin(), wanted.end(), keeps_it)) stopping.emplace_back(std::move(reader))->request_stop();
  }
  std::erase_if(readers, [](auto& entry) { return !entry.second; });
}

Result<std::vector<std::string>> Pipeline::Impl::configure(std::vector<FlowSpec> wanted, const SourceChoices& choices) {
  if (stopped) return core::unavailable("the service is stopping");
  stop_readers_missing_from(wanted);  // first, so that a changed source resumes from its final checkpoint

  const auto locked = all_flows();
  std::vector<std::unique_lock<std::mutex>> write_locks;
  for (auto* each : locked) write_locks.push_back(each->flow.lock_writes());
  FLEXI_TRY(auto journal_lock, lock_journal({}));
  FLEXI_TRY(const auto others, supervisor ? supervisor->other_processes() : OtherProcesses());
  FLEXI_TRY(auto plan, reconcile(environment.journal, wanted, choices, others));
  if (supervisor) {
    FLEXI_TRY(supervisor->prepare(plan));
  }
  if (const auto& changes = plan.changes;
      !changes.flows.empty() || !changes.cursors.empty() || !changes.sources.empty()) {
    FLEXI_TRY(commit_for_parts(changes));
  }
  journal_lock.reset();
  specs = std::move(wanted);
  configure_writers(plan, locked);
  configure_losses(plan);
  start_tasks(plan);
  configure_meter(plan);
  write_locks.clear();
  if (!supervisor) (void)start_parts(plan);  // its task reports a failure, and tries again
  for (const auto& note : plan.notes) environment.log.warning("the flows have changed", {{"note", note}});
  return std::move(plan.notes);
}

void Pipeline::Impl::configure_writers(const Reconciliation& plan, const std::vector<RunningFlow*>& locked) {
  for (auto* running : all_flows()) {
    const auto id = running->flow.id();
    if (part_of(id) > 0) continue;  // see adopt_layout()
    const auto writes =
        std::ranges::count(locked, running) > 0 ? std::unique_lock<std::mutex>() : running->flow.lock_writes();
    const auto action =
        std::find_if(plan.actions.begin(), plan.actions.end(), [id](auto& planned) { return planned.flow == id; });
    if (action == plan.actions.end()) {
      if (running->flow.row().bytes > 0 || supervisor) running->writer.configure(kRetentionOfRemovedActions, {});
      continue;
    }
    const auto& spec = specs[action - plan.actions.begin()];
    WriteThrough::Queues queues;
    for (std::size_t i = 0; spec.write_through && i < spec.destinations.size(); ++i)
      queues.emplace(action->cursors[i], spec.destinations[i]);
    const auto steps = std::ranges::find_if(spec.destinations, [](auto& each) { return each.steps != nullptr; });
    const bool has_steps = steps != spec.destinations.end() && !spec.write_through;
    running->writer.configure(spec.retention, std::move(queues), has_steps ? &*steps : nullptr);
  }
}

void Pipeline::Impl::start_tasks(const Reconciliation& plan) {
  std::unique_lock lock(mutex);
  configured.clear();
  waiting_sources.clear();
  paused_sources.clear();
  sources.clear();
  destinations.clear();
  std::set<core::RowId> active;
  for (std::size_t i = 0; i < specs.size(); ++i) configured[specs[i].action] = flows.at(plan.actions[i].flow).get();
  for (std::size_t i = 0; i < specs.size(); ++i) {
    auto& spec = specs[i];
    const auto& action = plan.actions[i];
    auto& running = *configured.at(spec.action);
    running.origin_host = spec.origin_host;
    running.refuses_callers = std::ranges::any_of(spec.sources, [](auto& source) { return source.parallelism > 0; });
    running.origin_names = spec.origin_names;
    for (auto& destination : spec.destinations)
      if (destination.steps || !destination.action.empty())
        destination.into = &configured.at(destination.steps ? spec.action : destination.action)->flow;
    for (std::size_t j = 0; j < spec.destinations.size(); ++j) {
      const auto cursor = *active.insert(action.cursors[j]).first;
      destinations.push_back({cursor, action.flow, spec.destinations[j]});
      if (supervisor) continue;
      auto& sender = senders[cursor];
      if (!sender)
        sender = std::make_unique<Sender>(running.flow, metrics, cursor, epoch + "-" + std::to_string(cursor), nullptr);
      sender->set_destination(spec.destinations[j]);
    }
    for (std::size_t j = 0; j < spec.sources.size(); ++j) {
      const auto& [row, waiting, paused] = action.sources[j];
      const auto& source = spec.sources[j];
      if (waiting.empty()) sources.push_back({row.id, action.flow, spec.action, source});
      if (!waiting.empty())
        waiting_sources.push_back({spec.action, source.identity.display, source.identity.label,
                                   SourceStatus::State::waiting, waiting});
      else if (!paused.empty()) paused_sources.push_back(paused_status(spec.action, source, row, paused));
      else if (!supervisor && !readers.contains(row.id) && !has_parts(source, row))
        readers[row.id] = std::make_unique<SourceReader>(running.flow, running.writer, losses, row, source,
                                                         spec.write_through, nullptr);
    }
  }
  for (const auto& [cursor, sender] : senders)
    if (!active.contains(root_of(cursor))) sender->set_destination({});
  for (const auto& [id, reader] : readers)
    if (reading) reader->start();
}

void Pipeline::Impl::configure_losses(const Reconciliation& plan) {
  std::vector<LossMeter::Target> targets;
  for (std::size_t i = 0; i < specs.size(); ++i)
    for (std::size_t j = 0; j < specs[i].sources.size(); ++j) {
      const auto& identity = specs[i].sources[j].identity;
      targets.push_back({plan.actions[i].sources[j].row.id, specs[i].action, identity.display, identity.label});
    }
  losses.configure(targets);
}

void Pipeline::Impl::configure_meter(const Reconciliation& plan) {
  std::vector<RetainedMeter::Target> targets;
  for (std::size_t i = 0; i < specs.size(); ++i)
    for (std::size_t j = 0; j < specs[i].sources.size(); ++j) {
      const auto& source = specs[i].sources[j];
      if (!source.may_retain) continue;
      const auto& [row, waiting, paused] = plan.actions[i].sources[j];
      auto reader = waiting.empty() ? row.reader : source.reader(specs[i].action);
      targets.push_back({.spec = source, .reader = std::move(reader), .checkpoint = row.checkpoint});
    }
  retained.configure(std::move(targets));
  if (reading) retained.start();
}

void Pipeline::Impl::remove_sender(core::RowId cursor) {
  std::unique_lock lock(mutex);
  const auto removed = senders.extract(cursor);
  lock.unlock();  // its destructor waits for the current batch
}

Pipeline::Pipeline(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Pipeline::~Pipeline() { stop({}); }

Result<std::unique_ptr<Pipeline>> Pipeline::open(Environment environment) {
  auto impl = std::make_unique<Impl>(environment);
  if (environment.shared) {
    impl->supervisor = std::make_unique<Supervisor>(*impl);
  } else {
    FLEXI_TRY(auto stored, environment.journal.load());
    impl->epoch = std::move(stored.epoch);
    impl->apply({.flows = std::move(stored.flows),
                 .cursors = std::move(stored.cursors),
                 .pauses = std::move(stored.pauses)},
                {});
  }
  return std::unique_ptr<Pipeline>(new Pipeline(std::move(impl)));
}

Result<std::vector<std::string>> Pipeline::configure(std::vector<FlowSpec> flows) {
  std::lock_guard lock(impl_->administration);
  if (impl_->supervisor) return impl_->supervisor->configure(std::move(flows));
  auto notes = impl_->configure(std::move(flows), {});
  // Restarts the sources that were stopped for nothing.
  if (!notes && !impl_->specs.empty()) (void)impl_->configure(impl_->specs, {});
  return notes;
}

Result<void> Pipeline::resume_source(const std::string& label, const std::string& from_label) {
  std::lock_guard lock(impl_->administration);
  std::string labels;
  for (const auto& source : impl_->waiting_sources) labels += (labels.empty() ? "" : ", ") + source.label;
  if (std::none_of(impl_->waiting_sources.begin(), impl_->waiting_sources.end(),
                   [&label](auto& source) { return source.label == label; }))
    return core::not_found(label + " is not a waiting source; " +
                           (labels.empty() ? "no source is waiting" : "these are waiting: " + labels));
  FLEXI_TRY(impl_->configure(impl_->specs, {{label, from_label}}));
  if (impl_->supervisor) impl_->supervisor->update();
  return core::ok();
}

void Pipeline::start_sources() {
  std::lock_guard lock(impl_->administration);
  impl_->reading = true;
  impl_->retained.start();
  for (const auto& [id, reader] : impl_->readers) reader->start();
  if (impl_->supervisor) impl_->supervisor->wake();
}

void Pipeline::stop_sources() {
  std::lock_guard lock(impl_->administration);
  if (std::exchange(impl_->stopped, true)) return;
  for (const auto& [id, reader] : impl_->readers) reader->request_stop();
  for (const auto& [id, reader] : impl_->readers) reader->stop();
  for (const auto& [cursor, sender] : impl_->senders) sender->end_input();
  if (impl_->supervisor) impl_->supervisor->wake();
}

void Pipeline::stop(std::chrono::milliseconds grace) {
  const auto until = core::CallContext::with_timeout(grace);
  stop_sources();
  if (impl_->supervisor) impl_->supervisor->stop();
  if (impl_->divider) impl_->divider->stop();
  std::lock_guard lock(impl_->administration);
  impl_->specs.clear();
  impl_->retained.configure({});
  std::unique_lock changing(impl_->mutex);
  impl_->destinations.clear();
  changing.unlock();
  for (const auto& [cursor, sender] : impl_->senders) sender->set_destination({});
  for (const auto& cursor : impl_->all_cursors()) {
    const auto sender = impl_->senders.find(cursor.id);
    if (sender == impl_->senders.end()) continue;
    if (!until.expired())
      impl_->flow(cursor.flow).wait(until.remaining(), [&sender] { return !sender->second->has_requests_in_flight(); });
    impl_->remove_sender(cursor.id);
  }
  if (impl_->supervisor) impl_->supervisor->leave();
  for (auto* running : impl_->all_flows()) running->writer.stop();
}

void Pipeline::publish(core::Request request, const core::CallContext& context, RequestTarget::Done done) {
  const auto* payload = request.payload.get_if<core::Json>();
  if (!payload || !runtime::is_utf8(payload->text))
    return done(core::invalid_argument("the payload of " + request.action + " must be JSON in UTF-8"));
  if (context.expired()) return done(runtime::cancelled_error(core::Sent::no));
  if (request.id.empty()) request.id = core::MessageId::generate();

  const auto digest = payload_digest(*payload);
  std::shared_lock lock(impl_->mutex);
  if (const auto outage = impl_->supervisor ? impl_->supervisor->outage() : std::nullopt) return done(*outage);
  const auto running = impl_->configured.find(request.action);
  if (running == impl_->configured.end())
    return done(core::unavailable("no destination accepts messages of " + request.action + " any more"));
  if (running->second->refuses_callers)
    return done(core::invalid_argument(
        request.action + " has parallelism, so it takes messages only from its source: write to that topic"));
  const auto scope = request.id_from_caller ? running->second->flow.row().first_action : "";
  const auto now = impl_->environment.scheduler.now();
  const auto traceparent = context.trace.to_traceparent();
  if (const auto& host = running->second->origin_host; !host.empty())
    core::append_header(request.origin, {.name = "host", .value = host});
  add_null_origins(request.origin, running->second->origin_names);
  auto hops = context.hops;
  const auto cells = drivers::wire::CellHop::take_from(hops);
  const core::Entry entry{
      .record = {.value = payload->text},
      .text_id = request.id.str(),
      .id_from_caller = request.id_from_caller,
      .key_scope = scope,
      .is_payload = true,
      .is_csv_row = cells.is_csv_row,
      .origin = {request.origin},
      .cell_format = cells.cell_format,
      .accepted_at = request.accepted_at == core::Timestamp{} ? now : request.accepted_at,
      .expires_at = request.ack == core::Ack::stored
                        ? now + std::min(context.remaining(), impl_->environment.limits.max_wait)
                        : core::Timestamp{},
      .traceparent = traceparent,
      .caller = context.caller,
      .hops = hops};
  CallerMessage message{entry.encode(), digest, request.deliver_at, done};
  if (const auto queued = running->second->writer.publish(std::move(message)); !queued) done(queued.error());
}

Status Pipeline::Impl::local_status() const {
  std::shared_lock lock(mutex);
  Status status{.diagnostics = environment.diagnostics->latest(), .space = environment.journal.space()};
  // Sources first: if one has ended, the counts below include all of its records.
  for (const auto& [id, reader] : readers) {
    if (part_of(id) == 0) status.sources.push_back(reader->status());
    else merge_source(status.sources, reader->status());
  }
  status.sources.insert(status.sources.end(), waiting_sources.begin(), waiting_sources.end());
  status.sources.insert(status.sources.end(), paused_sources.begin(), paused_sources.end());
  retained.describe(status.sources);
  losses.describe(status.sources);
  std::map<core::RowId, std::size_t> rows;  // by root
  for (const auto& [id, running] : flows) {
    const auto action = running->flow.row().action;
    for (const auto& cursor : running->flow.cursors()) {
      DestinationStatus destination{action, cursor.identity.display, cursor.identity.label, cursor.parked};
      destination.counts = cursor.counts;
      destination.paused = cursor.paused;
      destination.progress = cursor.progress;
      destination.is_steps = cursor.identity.kind == kStepsKind;
      if (const auto sender = senders.find(cursor.id); sender != senders.end()) {
        sender->second->describe(destination);
        destination.rejection = metrics.rejections.describe(cursor);
        destination.owner = environment.cluster.name;
      }
      const auto [row, is_first] = rows.try_emplace(root_of(cursor.id), status.destinations.size());
      if (is_first) status.destinations.push_back(std::move(destination));
      else merge_part(status.destinations[row->second], destination);
    }
  }
  for (const auto& [action, running] : configured) status.quotas.push_back(quota_of(running->flow.id()));
  return status;
}

bool Pipeline::is_shared() const { return impl_->supervisor != nullptr; }

Result<void> Pipeline::refresh() { return impl_->supervisor ? impl_->supervisor->refresh() : core::ok(); }

Status Pipeline::status() const {
  auto status = impl_->supervisor ? impl_->supervisor->status() : impl_->local_status();
  impl_->describe_parts(status);
  impl_->losses.describe(status.sources);
  return status;
}

const runtime::DiagnosticLog& Pipeline::diagnostics() const { return *impl_->environment.diagnostics; }

core::Account Pipeline::account() const {
  std::shared_lock lock(impl_->mutex);
  core::Account account{"journal-" + impl_->epoch, {}};
  lock.unlock();
  const auto cursors = impl_->all_cursors();
  std::map<core::RowId, core::CursorCounts> sums;
  for (const auto& cursor : cursors) sums[root_of(cursor.id)] += cursor.counts;
  for (const auto& cursor : cursors) {
    if (part_of(cursor.id) > 0) continue;
    const auto& counts = sums[cursor.id];
    core::LedgerLine line{
        .action = cursor.identity.label,
        .way = std::string(core::to_string(core::Via::amqp)),
        .accepted = counts.accepted,
        .stored = counts.delivered + counts.filtered,
        .dead_lettered = counts.dead,
        .discarded = counts.discarded,
        .expired = counts.expired,
        .in_flight = counts.pending + counts.delayed,
        .duplicates = counts.duplicates,
        .redelivered = counts.redelivered,
        .filtered = counts.filtered};
    if (!line.empty()) account.lines.push_back(std::move(line));
  }
  return account;
}

Result<std::vector<MessageDetails>> Pipeline::Impl::find_messages(const core::MessageId& id, Detail detail) const {
  auto& journal = environment.journal;
  const std::string_view text = id.str();
  FLEXI_TRY(const auto held, journal.find_held(text));
  FLEXI_TRY(const auto keys, journal.find_keys(0, {&text, 1}));
  std::vector<core::SpanRow> spans;
  if (const auto position_id = core::PositionId::parse(text)) {
    FLEXI_TRY(spans, journal.find_spans(position_id->position));
  }
  std::set<core::RowId> candidates;
  for (const auto& row : held) candidates.insert(row.flow);
  for (const auto& row : keys) candidates.insert(row.flow);
  for (const auto& row : spans) candidates.insert(row.flow);

  std::vector<MessageDetails> all;
  const auto add_message = [&](core::RowId candidate, const core::MessageId& wanted) -> Result<void> {
    FLEXI_TRY(auto message, find_flow_message(flow(candidate), wanted, spans, detail));
    FLEXI_TRY(add_outputs(message, flow(candidate), [this](core::RowId other) -> const Flow& { return flow(other); }));
    if (!message.destinations.empty()) all.push_back(std::move(message));
    return core::ok();
  };
  for (const auto candidate : candidates) {
    FLEXI_TRY(add_message(candidate, id));
  }

  // A hook's delivery id stands for the newest message that has it with a query.
  const auto alias = QueryId::alias_of(text);
  const std::string_view alias_view = alias;
  FLEXI_TRY(const auto aliases, journal.find_keys(0, {&alias_view, 1}));
  for (auto row = aliases.rbegin(); row != aliases.rend(); ++row) {
    if (!candidates.insert(row->flow).second) continue;
    FLEXI_TRY(const auto full_id, core::MessageId::parse(QueryId{.delivery_id = text, .digest = row->digest}.str()));
    FLEXI_TRY(add_message(row->flow, full_id));
  }
  return all;
}

Result<std::vector<MessageDetails>> Pipeline::find_messages(const core::MessageId& id) {
  return impl_->find_messages(id, Detail::all);
}

Result<std::vector<core::Receipt>> Pipeline::find_receipts(const core::MessageId& id) {
  FLEXI_TRY(auto messages, impl_->find_messages(id, Detail::receipts));
  std::vector<core::Receipt> all;
  for (auto& message : messages)
    for (auto& destination : message.destinations) all.push_back(std::move(destination.receipt));
  return all;
}

}  // namespace flexi::pipeline
