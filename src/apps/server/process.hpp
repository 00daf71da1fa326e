// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "apps/config/settings.hpp"
#include "apps/flows/adapters/job_destination.hpp"
#include "runtime/async/shards.hpp"
#include "runtime/net/address_health.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "runtime/telemetry/metrics.hpp"
#include "runtime/telemetry/readiness.hpp"

namespace flexi::apps {

/// What every part of a process stands on. Outlives them all.
struct Process {
  Process(const Settings& settings, unsigned threads)
      : log(settings.level(), settings.format()),
        diagnostics(std::make_shared<runtime::DiagnosticLog>(std::bind_front(runtime::log_diagnostic, std::ref(log)),
                                                             settings.silence_warnings)),
        shards(threads) {}
  runtime::LogSink log;
  std::shared_ptr<runtime::DiagnosticLog> diagnostics;  ///< a command may replace it before it starts any part
  runtime::Metrics metrics;
  runtime::Readiness readiness;
  runtime::Shards shards;
  runtime::net::Peers peers;
  RunJob run_job;  ///< only in a server
};

}  // namespace flexi::apps
