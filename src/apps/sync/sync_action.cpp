// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/sync_action.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>

#include "apps/flows/adapters/handler_target.hpp"
#include "apps/flows/step_settings.hpp"
#include "apps/server/called_services.hpp"
#include "apps/sync/created_tables.hpp"
#include "apps/sync/sync_job.hpp"
#include "engine/retries.hpp"
#include "runtime/async/wait_observer.hpp"
#include "runtime/config/units.hpp"

namespace flexi::apps {

using core::Result;
using SyncedTables = std::vector<engine::SyncedTable>;

namespace {

using FindService = std::function<steps::Environment::Service(const std::string&)>;

Result<std::unique_ptr<core::Steps>> compile_sync_steps(const Settings& settings, const FindService& find_service,
                                                        const std::set<std::string>& optional_fields,
                                                        const tables::Names& texts,
                                                        const core::Diagnostics& diagnostics) {
  auto environment = step_environment("sync", diagnostics);
  environment.optional_fields = optional_fields;
  environment.service = [&](const std::string& name) -> Result<steps::Environment::Service> {
    FLEXI_TRY(check_callable(settings.actions, name));
    return find_service(name);
  };
  auto chain = steps::Chain::compile(texts, environment);
  if (!chain) return core::invalid_argument(show_step_error(chain.error(), texts));
  return std::unique_ptr<core::Steps>(std::move(chain).value());
}

Result<SyncedTables> plan_and_run(const Settings& settings, const SyncRequest& request,
                                  const engine::SyncObserver& observer, const FindService& find_service) {
  runtime::WaitObserver waits(observer.is_cancelled, observer.notice);
  const runtime::WaitObserver::Scope scope(&waits);
  FLEXI_TRY(compile_sync_steps(settings, find_service, {}, request.action.steps, {}));
  FLEXI_TRY(auto plan,
            engine::Retries(observer).run([&request] { return plan_sync(request.action, request.estimates_rows); }));
  auto& job = plan.job;
  job.options.is_dry_run = request.dry_run;
  job.compile_steps =
      std::bind_front(compile_sync_steps, std::cref(settings), std::cref(find_service), plan.optional_fields);
  std::vector<PlannedTable> planned;
  for (const auto& input : job.inputs) planned.push_back({input.name, plan.estimated_rows[planned.size()]});
  request.on_plan(planned);

  CreatedTablesNote created(observer.diagnostics);
  auto inner = observer;
  inner.diagnostics = created.log();
  auto synced = engine::run_sync(job, inner);
  if (synced) created.report(synced.value());
  return synced;
}

std::string summary_of_run(const SyncedTables& tables) {
  const auto sum = sum_of_tables(tables);
  const auto& changes = sum.changes;
  auto text = std::to_string(sum.read) + " read, " + std::to_string(changes.inserted) + " inserted, " +
              std::to_string(changes.updated) + " updated, " + std::to_string(changes.deleted) + " deleted";
  for (const auto& table : tables)
    if (const auto drift = table.changes.drift(); !drift.empty()) text += "; " + table.name + ": " + drift;
  return text;
}

std::vector<pipeline::JobTable> job_tables_of(const SyncedTables& tables) {
  std::vector<pipeline::JobTable> listed;
  for (const auto& table : tables)
    listed.push_back({.name = table.name,
                      .read = table.read,
                      .inserted = table.changes.inserted,
                      .updated = table.changes.updated,
                      .deleted = table.changes.deleted,
                      .unchanged = table.changes.unchanged,
                      .error = table.error ? engine::error_text(*table.error) : ""});
  return listed;
}

}  // namespace

Result<SyncedTables> sync(Settings settings, const SyncRequest& request, const engine::SyncObserver& observer) {
  std::erase_if(settings.actions, [](auto& entry) { return entry.second.url.empty(); });
  if (request.action.steps.empty() || settings.actions.empty()) return plan_and_run(settings, request, observer, {});
  Process process(settings, 1);
  process.diagnostics = observer.diagnostics;
  AllTransports transports(settings, process, {});
  CalledServices services(settings, process);
  FLEXI_TRY(services.open(transports));
  HandlerTargets targets(process.shards.executor(0), process.log);
  auto result = plan_and_run(settings, request, observer, [&](const std::string& name) {
    return std::bind_front(&pipeline::RequestTarget::send,
                           targets.for_handler([&services, name] { return services.find(name); }));
  });
  process.shards.run(targets.stop());
  return result;
}

Result<void> try_sync(const services::broker::CustomActionOptions& action) {
  FLEXI_TRY(const auto plan, plan_sync(action, /*estimates_rows=*/false));
  const auto& job = plan.job;
  job.sink->limit_to(job.options.partition);
  FLEXI_TRY(job.sink->survey(0, {}));
  if (job.inputs.front().kind != engine::SyncInput::Kind::database) return core::ok();
  FLEXI_TRY(const auto scans, job.source->open(tables::whole_group(1), {}));
  FLEXI_TRY(scans.front()->describe());
  return core::ok();
}

engine::SyncedTable sum_of_tables(const SyncedTables& tables) {
  using Changes = tables::SyncChanges;
  engine::SyncedTable sum;
  for (const auto& table : tables) {
    sum.read += table.read;
    sum.filtered += table.filtered;
    for (const auto count : {&Changes::inserted, &Changes::updated, &Changes::deleted, &Changes::unchanged,
                             &Changes::kept, &Changes::superseded})
      sum.changes.*count += table.changes.*count;
    if (!sum.error) sum.error = table.error;
  }
  return sum;
}

JobOutcome run_scheduled_sync(Settings settings, const Job& job, const std::stop_token& stop) {
  runtime::LogSink log(settings.level(), settings.format());
  settings.actions = job.actions;
  const auto forward = [&job](const runtime::LoggedDiagnostic& found) {
    if (const auto code = core::Code::find(found.code))
      job.diagnostics.about(found.subject).report(*code, found.problem, found.remedy);
  };
  const auto& action = job.actions.at(job.name);
  const auto has_timed_out = [timeout = action.job.timeout, began = std::chrono::steady_clock::now()] {
    return timeout.count() > 0 && std::chrono::steady_clock::now() - began >= timeout;
  };
  const engine::SyncObserver observer{
      .notice = [&](std::string_view text) { log.info(text, {{"action", job.name}}); },
      .is_cancelled = [&] { return stop.stop_requested() || has_timed_out(); },
      .diagnostics = std::make_shared<runtime::DiagnosticLog>(forward, settings.silence_warnings)};
  const auto synced = sync(settings, {.action = action}, observer);
  auto tables = synced ? job_tables_of(synced.value()) : std::vector<pipeline::JobTable>();
  const auto error = synced ? sum_of_tables(synced.value()).error : synced.error();
  if (!error) return {summary_of_run(synced.value()), std::move(tables)};
  auto text = engine::error_text(*error);
  // Another attempt would take as long, so the job waits for its next run.
  if (has_timed_out()) text.insert(0, "the timeout of " + runtime::to_text(action.job.timeout) + " has passed: ");
  const bool is_outage = engine::is_outage(*error) || error->code == engine::kLongOutage;
  const bool may_pass = stop.stop_requested() || (is_outage && !has_timed_out());
  return {(may_pass ? core::unavailable : core::invalid_argument)(text, ""), std::move(tables)};
}

}  // namespace flexi::apps
