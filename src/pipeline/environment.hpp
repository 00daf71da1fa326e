// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/journal.hpp"
#include "pipeline/scheduler.hpp"
#include "pipeline/spec.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::pipeline {

/// What all parts of the pipeline share.
struct Environment {
  core::Journal& journal;
  Scheduler& scheduler;
  runtime::LogSink& log;
  runtime::Metrics& metrics;
  Limits limits{};
};

}  // namespace flexi::pipeline
