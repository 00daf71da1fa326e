// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/scheduled_copy.hpp"

#include <memory>

#include "apps/copy/copy.hpp"
#include "runtime/telemetry/log_sink.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Its addresses already have the query and the table.
CopyRequest request_of_job(const services::broker::CustomActionOptions& action) {
  CopyRequest request{.from = action.from.front().url,
                      .when = action.when,
                      .shape = action.shape,
                      .steps = action.steps,
                      .job = {.replace = true},
                      .configured = action};
  request.configured.renamed_from.clear();
  for (const auto& entry : action.to) request.to.push_back(entry.url);
  return request;
}

core::Error failure_of_run(const Copied& copied) {
  if (!copied.reasons.empty()) return core::invalid_argument("nothing was replaced: " + copied.reasons.front());
  if (copied.end == Copied::End::source_failed)
    return core::invalid_argument("nothing was replaced: " + copied.failure);
  return core::unavailable("the run was interrupted");
}

}  // namespace

Result<std::string> run_scheduled_copy(Settings settings, const Job& job, const std::stop_token& stop) {
  runtime::LogSink log(settings.level(), settings.format());
  settings.actions = job.actions;
  settings.data_dir += "/jobs/" + job.name;
  if (settings.log_level == "info") settings.log_level = "warning";
  const auto forward = [&job](const runtime::LoggedDiagnostic& found) {
    if (const auto code = core::Code::find(found.code))
      job.diagnostics.about(found.subject).report(*code, found.problem, found.remedy);
  };
  const CopyObserver observer{
      .progress = [](const Copied&) {},
      .notice = [&](std::string_view text) { log.info(text, {{"action", job.name}}); },
      .diagnostics = std::make_shared<runtime::DiagnosticLog>(forward, settings.silence_warnings),
      .is_cancelled = [&stop] { return stop.stop_requested(); }};
  FLEXI_TRY(const auto copied, copy(settings, request_of_job(job.actions.at(job.name)), observer));
  if (!copied.is_whole()) return failure_of_run(copied);
  return std::to_string(copied.read) + " read, " + std::to_string(copied.written) + " written";
}

}  // namespace flexi::apps
