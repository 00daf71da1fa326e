// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/flow_specs.hpp"

#include <algorithm>
#include <iterator>

#include "apps/flows/adapters/chained_actions.hpp"
#include "apps/flows/adapters/mailed_rows.hpp"
#include "apps/flows/adapters/webhook_client.hpp"
#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/mirrors/key_guard.hpp"
#include "apps/flows/mirrors/mirror_cascades.hpp"
#include "apps/flows/mirrors/mirror_masks.hpp"
#include "apps/flows/mirrors/rename_guard.hpp"
#include "apps/flows/mirrors/taken_columns.hpp"
#include "apps/flows/parallelism.hpp"
#include "apps/flows/step_settings.hpp"
#include "core/object_destination.hpp"
#include "expressions/ambiguous_names.hpp"
#include "expressions/expression.hpp"
#include "pipeline/rendered_batch.hpp"
#include "pipeline/steps/shape.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/references.hpp"
#include "services/broker/batch_body.hpp"
#include "steps/chain.hpp"
#include "tables/read/single_snapshot.hpp"
#include "tables/write/row_cells.hpp"

namespace flexi::apps {

using core::Result;
using queues::embedded::QueueOptions;
using services::broker::CustomActionOptions;
using services::broker::DestinationOptions;

namespace {

/// An ordered destination is probed with a single batch, so frequent retries cost little and its backlog resumes soon.
constexpr std::chrono::milliseconds kFirstOrderedRetry{200}, kLongestOrderedRetry{2000}, kLongestStepRetry{10'000};

constexpr std::chrono::milliseconds kWebhookRetryPeriod = std::chrono::days(3);

/// A number of attempts rather than a deadline, so that time in which the destination is paused or unreachable does not
/// count.
std::int64_t attempts_lasting(std::chrono::milliseconds period, const runtime::policies::Backoff& backoff) {
  const auto shortest_delay = [&backoff](std::int64_t failures) {
    return std::max(backoff.delay(failures, 0), std::chrono::milliseconds(1));
  };
  constexpr std::int64_t kGrowingAttempts = 64;
  for (std::int64_t failures = 1; failures < kGrowingAttempts; ++failures)
    if ((period -= shortest_delay(failures)).count() <= 0) return failures + 1;
  return kGrowingAttempts + period / shortest_delay(kGrowingAttempts) + 1;
}

pipeline::RetryPolicy retry_policy(const services::broker::ActionRetryOptions& own, const QueueOptions& queue,
                                   const pipeline::DestinationSpec& destination) {
  pipeline::RetryPolicy policy{{queue.retry_delay, queue.max_retry_delay, queue.retry_factor, queue.retry_jitter},
                               queue.max_attempts};
  auto& backoff = policy.backoff;
  if (destination.ordered) {
    backoff = {kFirstOrderedRetry, kLongestOrderedRetry, 2, queue.retry_jitter};
    // Time-outs make a dead letter, and thereby a gap in the order, only on request.
    if (queue.max_attempts == QueueOptions().max_attempts) policy.max_attempts = 0;
  }
  if (destination.steps) backoff.longest = std::min(backoff.longest, std::max(backoff.first, kLongestStepRetry));
  if (own.attempts > 0) policy.max_attempts = own.attempts;
  if (own.first.count() > 0) {
    backoff.first = own.first;
    backoff.longest = std::max(queue.max_retry_delay, own.first);
  }
  if (own.longest.count() > 0) {
    backoff.longest = own.longest;
    backoff.first = std::min(backoff.first, own.longest);
  }
  if (destination.identity.kind == "http" && destination.requests && own.attempts == 0 &&
      queue.max_attempts == QueueOptions().max_attempts)
    policy.max_attempts = attempts_lasting(kWebhookRetryPeriod, backoff);
  return policy;
}

void describe_position(pipeline::SourceSpec& spec, const drivers::Endpoint& endpoint) {
  using Position = connectors::Connector::Position;
  using Reset = pipeline::SourceSpec::Reset;
  const auto& connector = *connector_of(endpoint);
  const auto option = std::ranges::find(endpoint.options, "group", [](auto& each) { return each.first; });
  const auto group = option == endpoint.options.end() ? "" : option->second;
  const bool is_pipe = connector.reads_pipe(endpoint);
  if (connector.position == Position::checkpoint && !is_pipe) spec.reset = Reset::checkpoint;
  if (connector.position == Position::reader_group && group.empty()) spec.reset = Reset::reader;
  if (connector.reset_checkpoint) spec.reset_checkpoint = std::bind_front(connector.reset_checkpoint, endpoint);
  if (connector.reset_table && connector.reads_changes && connector.reads_changes(endpoint))
    spec.reset_table = [&connector](const std::string& checkpoint, const std::string& table) -> Result<std::string> {
      if (tables::SingleSnapshotPosition::parse(checkpoint))
        return core::conflict("with follow=no, all tables belong to one snapshot: reset the whole source");
      return connector.reset_table(checkpoint, table);
    };
  spec.describe_position = [&connector, group, is_pipe](const std::string& checkpoint, const std::string& reader) {
    if (const auto snapshot = tables::SingleSnapshotPosition::parse(checkpoint))
      return std::string(snapshot->is_complete ? "after the snapshot" : "in the snapshot");
    auto text = connector.describe_checkpoint && !is_pipe ? connector.describe_checkpoint(checkpoint) : "";
    if (text.empty() && connector.position == Position::reader_group)
      text = "that of the consumer group " + (group.empty() ? reader : group);
    return text;
  };
}

Result<pipeline::SourceSpec> source_spec(const runtime::NamedAddress& entry, core::EndpointIdentity identity,
                                         const std::string& reader, bool public_only) {
  FLEXI_TRY(auto checked, open_source(entry, public_only));
  FLEXI_TRY(const auto endpoint, drivers::Endpoint::parse(entry.url));
  // A changed schedule has nothing to read again, so it need not wait for a decision on the old one.
  if (connector_of(endpoint)->generates_messages) identity.kind = identity.address;
  const auto open = [entry, public_only](const std::string& name) -> Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(auto opened, open_source(entry, public_only, name));
    return std::move(opened.source);
  };
  pipeline::SourceSpec spec{.identity = std::move(identity),
                            .renamed_from = canonical_address(entry.renamed_from),
                            .settings = entry.url,
                            .id_field = std::move(checked.id_field),
                            .reader = [reader](const std::string& action) { return reader + "-" + action; },
                            .open = open};
  describe_position(spec, endpoint);
  const auto reads_changes = connector_of(endpoint)->reads_changes;
  spec.may_retain = reads_changes && reads_changes(endpoint);
  FLEXI_TRY(spec.settings, runtime::expand_address(entry.url));  // a changed secret restarts it too
  if (spec.identity.kind == "http") {
    FLEXI_TRY(auto login, DestinationOptions::of(entry, {}));
    login.public_only = public_only;
    spec.settings = connection_key(entry, login);
  }
  return spec;
}

bool stores_batches_at_once(const pipeline::DestinationSpec& spec) {
  return spec.ordered && !dynamic_cast<core::ObjectDestination*>(spec.ordered.get());
}

bool may_pass_row_cells(const pipeline::DestinationSpec& destination) {
  const auto* table = dynamic_cast<const tables::RowCellsDestination*>(destination.ordered.get());
  return table && table->may_take_row_cells() && !destination.shape && !destination.target;
}

void add_origin_names(pipeline::DestinationSpec& spec, const std::string& expression) {
  std::ranges::move(expressions::origin_names(expression), std::back_inserter(spec.origin_names));
}

}  // namespace

pipeline::Limits flow_limits(const QueueOptions& queue) {
  return {.max_messages = queue.max_messages,
          .max_bytes = queue.max_bytes,
          .max_waiting_writes = queue.max_waiting_writes,
          .max_waiting_bytes = queue.max_waiting_bytes,
          .max_waiters = queue.max_waiters,
          .concurrency = queue.concurrency,
          .attempt_timeout = queue.attempt_timeout,
          .max_wait = queue.max_wait,
          .delivery_limit = queue.delivery_limit,
          .keep_ids = queue.keep_ids,
          .max_kept_ids = queue.max_kept_ids,
          .snapshot_wait = queue.snapshot_wait};
}

Result<void> compile_expressions(pipeline::DestinationSpec& spec, const std::string& url,
                                 const DestinationOptions& options, const core::Diagnostics& diagnostics,
                                 const std::optional<expressions::MirrorPolicy>& mirror) {
  spec.origin_names = expressions::Template::origin_names(url);
  for (const auto& text : {options.when, options.shape}) add_origin_names(spec, text);
  if (!options.when.empty() || !options.shape.empty()) {
    const auto* policy = mirror ? &*mirror : nullptr;
    FLEXI_TRY(spec.shape, pipeline::Shape::make(options.when, options.shape, diagnostics, policy));
  }
  if (!runtime::has_template(url)) return core::ok();
  FLEXI_TRY(const auto address, AddressTemplate::of(url));
  FLEXI_TRY(auto target, address->compile());
  spec.target = expressions::with_ambiguity_check(std::move(target), address->expressions, diagnostics);
  return core::ok();
}

Result<void> FlowSpecs::open(pipeline::DestinationSpec& spec, const runtime::NamedAddress& entry,
                             const DestinationOptions& options, bool to_queue) {
  const auto& url = entry.url;
  const auto& label = spec.identity.label;
  std::erase_if(opened_, [](auto& entry) { return entry.second.ordered.expired() && entry.second.requests.expired(); });
  auto& opened = opened_[label + "\n" + connection_key(entry, options)];
  spec.ordered = opened.ordered.lock();
  spec.requests = opened.requests.lock();
  if (spec.ordered || spec.requests) return core::ok();

  if (to_queue) {
    spec.ordered = ports_.queue(label);
  } else if (url.empty()) {
    spec.requests = targets_.for_handler([find = ports_.service_of, label] { return find(label); });
  } else {
    FLEXI_TRY(spec.ordered, check_destination(url, ports_.services));
    if (!spec.ordered) {
      FLEXI_TRY(auto client, ports_.connect(url, options));
      spec.requests = targets_.for_client(std::move(client));
    }
  }
  const auto action = label.substr(0, label.find('@'));
  if (spec.ordered) spec.ordered->report_to(ports_.diagnostics.for_action(action).about(spec.identity.display));
  opened = {spec.ordered, spec.requests};
  return core::ok();
}

Result<connectors::Connector::Placement> FlowSpecs::place(core::EndpointIdentity& identity,
                                                          const std::string& url) const {
  FLEXI_TRY(auto endpoint, drivers::Endpoint::parse(url));
  FLEXI_TRY(const auto placement, placement_of(std::move(endpoint)));
  if (placement == connectors::Connector::Placement::host) identity.host = ports_.host;
  return placement;
}

Result<pipeline::DestinationSpec>
FlowSpecs::make_destination(const std::string& action, core::EndpointIdentity identity,
                            const runtime::NamedAddress& entry, const CustomActionOptions& inherited,
                            const MirrorSteps& mirror) {
  FLEXI_TRY(const auto options, DestinationOptions::of(entry, inherited));
  pipeline::DestinationSpec spec{.identity = std::move(identity),
                                 .renamed_from = canonical_address(entry.renamed_from)};
  // A listener, and the client of a `url`, apply `when` and `shape` themselves.
  if (!writes_through() && !entry.url.empty()) {
    FLEXI_TRY(compile_expressions(spec, entry.url, options, ports_.diagnostics.for_action(action),
                                  mirror.policy_of(entry)));
  }
  spec.action = chained_action(entry.url);
  if (!spec.action.empty()) return spec;
  FLEXI_TRY(open(spec, entry, options, writes_through() || (ports_.queue && inherited.has_own_consumer())));
  if (spec.ordered && !entry.url.empty()) {
    spec.reopen = [url = entry.url, services = ports_.services, diagnostics = spec.ordered->diagnostics()] {
      auto destination = check_destination(url, services);
      if (destination) destination.value()->report_to(diagnostics);
      return destination;
    };
    FLEXI_TRY(place(spec.identity, entry.url));
  }
  spec.retry = retry_policy(options.retry, defaults_, spec);
  spec.sending = {.timeout = options.timeout,
                  .concurrency = options.concurrency,
                  .rate = options.rate,
                  .ordered = options.ordered,
                  .batch = static_cast<std::size_t>(options.batch),
                  .pauses_when_gone = ports_.pauses_when_gone};
  FLEXI_TRY(const auto body, services::broker::BatchBody::of(entry));
  spec.sending.array_prefix = body.prefix;
  spec.sending.array_suffix = body.suffix;
  if (spec.target || options.forward) spec.sending.pauses_when_gone = false;  // 410 concerns one path
  // A forwarded request brings its own credentials.
  spec.sending.waits_when_refused = !options.forward || !options.oauth.token_url.empty();
  return spec;
}

Result<pipeline::DestinationSpec> FlowSpecs::make_steps(const std::string& action, const CustomActionOptions& options,
                                                        const MirrorSteps& mirror) {
  auto environment = step_environment(action, ports_.diagnostics.for_action(action));
  environment.service = [this](const std::string& name) {
    return steps::Environment::Service(std::bind_front(&pipeline::RequestTarget::send,
                                                       targets_.for_handler(std::bind_front(ports_.service_of, name))));
  };
  environment.concurrency = static_cast<std::size_t>(defaults_.concurrency);
  environment.timeout = defaults_.attempt_timeout;
  environment.max_attempts = defaults_.max_attempts;
  environment.counts_timeouts = options.retry.attempts > 0;
  environment.mirror = mirror.steps_policy();
  auto chain = steps::Chain::compile(options.steps, environment);
  if (!chain) return core::invalid_argument("actions." + action + ".steps: " + chain.error().text());
  MaskSurvey survey(MaskCoverage::of(*chain.value()), options, ports_.diagnostics.for_action(action));
  const auto taken = std::make_shared<TakenColumns>(survey, ports_.diagnostics.for_action(action));
  std::shared_ptr<core::Steps> steps = std::move(chain).value();
  if (survey.rules().hides_values()) {
    FLEXI_TRY(steps, make_masked_steps(options.steps, environment, taken));
  }
  pipeline::DestinationSpec::InputCheck guard;
  if (mirror.steps_policy()) {
    guard = make_rename_guard(std::move(survey));
    if (guard) guard = std::bind_front(&TakenColumns::check, taken, guard);
    FLEXI_TRY(guard, make_key_guard(options.steps, guard));
  }

  // In a cluster, only a process with the newest address runs a cursor, so that old and new steps do not take turns.
  const std::string kind(pipeline::kStepsKind);
  pipeline::DestinationSpec spec{
      .identity = {.name = kind,
                   .kind = kind,
                   .address = address_of_steps(options),
                   .base = mirror.base_of_steps(),
                   .display = kind,
                   .label = action + "@" + kind},
      .steps = std::move(steps)};
  spec.check_inputs = std::move(guard);
  spec.recompile = [texts = options.steps, environment, action, taken]() -> Result<std::shared_ptr<core::Steps>> {
    auto again = make_masked_steps(texts, environment, taken);
    if (!again) return core::invalid_argument("actions." + action + ".steps: " + again.error().message);
    return std::shared_ptr<core::Steps>(std::move(again).value());
  };
  for (const auto& text : options.steps) add_origin_names(spec, text);
  spec.retry = retry_policy(options.retry, defaults_, spec);
  return spec;
}

Result<pipeline::FlowSpec> FlowSpecs::make_job(const std::string& action,
                                               const services::broker::CustomActions& actions) {
  constexpr std::chrono::seconds kFirstJobRetry{5}, kLongestJobRetry{300};
  const auto& options = actions.at(action);
  const std::string kind = options.job.sync ? "sync" : "replace";
  pipeline::DestinationSpec runs{
      .identity = {
          .kind = kind, .address = kind + ":" + action, .base = kind, .display = kind, .label = action + "@" + kind}};
  for (const auto* entries : {&options.from, &options.to})
    for (const auto& entry : *entries) {
      FLEXI_TRY(place(runs.identity, entry.url));
    }
  const Job job{.name = action, .actions = actions, .diagnostics = ports_.diagnostics.for_action(action)};
  runs.reopen = [job, run = ports_.run_job] { return make_job_destination(job, run); };
  runs.ordered = make_job_destination(job, ports_.run_job);
  auto retry = options.retry;
  if (retry.first.count() == 0) retry.first = kFirstJobRetry;
  if (retry.longest.count() == 0) retry.longest = kLongestJobRetry;
  runs.retry = retry_policy(retry, defaults_, runs);

  pipeline::FlowSpec flow{.action = action,
                          .renamed_from = options.renamed_from,
                          .retention = {options.retention, options.retention_max_bytes}};
  flow.destinations.push_back(std::move(runs));
  if (options.job.schedule.empty()) return flow;
  const runtime::NamedAddress schedule{.url = "cron:" + options.job.schedule};
  FLEXI_TRY(auto source, source_spec(schedule, identities_of(action, {schedule}).front(), ports_.reader, false));
  flow.sources.push_back(std::move(source));
  return flow;
}

Result<pipeline::FlowSpec> FlowSpecs::make(const std::string& action, const services::broker::CustomActions& actions,
                                           core::Journal& journal) {
  const auto& options = actions.at(action);
  if (options.job.has_runs() && ports_.run_job) return make_job(action, actions);
  MirrorSteps mirror(actions, action, ports_.diagnostics.for_action(action));
  if (mirror.names_rows()) {
    FLEXI_TRY(const auto stored, journal.load());
    mirror.recall(stored);
  }
  pipeline::FlowSpec flow{.action = action,
                          .renamed_from = options.renamed_from,
                          .retention = {options.retention, options.retention_max_bytes},
                          .write_through = writes_through()};
  const auto reads = [&options](const char* name) { return std::ranges::count(options.origin_names, name) > 0; };
  flow.origin_names = options.origin_names;
  if (reads("host")) flow.origin_host = ports_.origin_host;
  for (std::size_t i = 0; auto& identity : identities_of(action, options.from)) {
    FLEXI_TRY(auto source, source_spec(mirror.source_address(options.from[i]), std::move(identity), ports_.reader,
                                       options.public_only));
    mirror.add_check(source, options.from[i].url);
    FLEXI_TRY(const auto placement, place(source.identity, options.from[i++].url));
    source.has_group = placement == connectors::Connector::Placement::group;
    source.is_divisible =
        parallelism_problem(actions, action, flow.write_through ? Buffer::rabbitmq : Buffer::journal).empty();
    if (source.is_divisible) source.parallelism = static_cast<std::size_t>(options.parallelism);
    source.origin = {.file = reads("file"),
                     .topic = reads("topic"),
                     .sender = reads("sender"),
                     .host = flow.origin_host,
                     .names = flow.origin_names};
    flow.sources.push_back(std::move(source));
  }

  for (std::size_t i = 0;
       auto& identity : identities_of(action, options.to, flow.write_through ? Buffer::rabbitmq : Buffer::journal)) {
    auto destination = make_destination(action, std::move(identity), options.to[i++], options, mirror);
    if (!destination)
      return core::invalid_argument("actions." + action + ".to: " + destination.error().message,
                                    destination.error().detail);
    flow.destinations.push_back(std::move(destination).value());
  }
  if (options.to.empty()) {
    FLEXI_TRY(auto service,
              make_destination(action,
                               {.kind = "url", .address = "url", .base = "url", .display = "url", .label = action}, {},
                               options, mirror));
    flow.destinations.push_back(std::move(service));
  }
  if (!options.steps.empty()) {
    FLEXI_TRY(auto steps, make_steps(action, options, mirror));
    flow.destinations.push_back(std::move(steps));
  }
  if (std::ranges::any_of(flow.destinations, [](auto& each) { return each.identity.kind == "mail"; }))
    for (std::size_t i = 0; i < flow.sources.size(); ++i) detect_mailed_rows(flow.sources[i], options.from[i]);
  const bool needs_control_events = std::ranges::any_of(flow.destinations, [](auto& each) {
    return each.ordered && each.ordered->takes_control_events();
  });
  for (auto& source : flow.sources) {
    source.is_rereadable = source.parallelism > 0 && options.retention.count() == 0 &&
                           std::ranges::all_of(flow.destinations, stores_batches_at_once);
    source.needs_control_events = needs_control_events;
    source.may_keep_cells =
        std::ranges::all_of(flow.destinations, needs_control_events ? pipeline::passes_cells : may_pass_row_cells);
    if (needs_control_events) source.settings += " with control events";
    if (source.may_keep_cells) source.settings += " and cells";
  }
  enable_mirror_cascades(flow, options);
  announce_masks(flow, options);
  return flow;
}

}  // namespace flexi::apps
