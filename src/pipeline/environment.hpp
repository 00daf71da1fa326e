// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "core/shared_journal.hpp"
#include "pipeline/delivery/server_slots.hpp"
#include "pipeline/scheduler.hpp"
#include "pipeline/spec.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::pipeline {

struct ClusterOptions {
  std::string name{};  ///< of this process, for operators
  std::string host{};  ///< EndpointIdentity::host of this machine
  std::chrono::milliseconds lease{6'000};
  std::uint64_t place = 0;  ///< the same for a process and the one that replaces it in its data folder
};

/// What all parts of the pipeline share.
struct Environment {
  core::Journal& journal;
  Scheduler& scheduler;
  runtime::LogSink& log;
  runtime::Metrics& metrics;
  Limits limits{};
  core::SharedJournal* shared = nullptr;  ///< `journal`, if other processes use it too
  ClusterOptions cluster{};
  std::shared_ptr<ServerSlots> server_slots = std::make_shared<ServerSlots>();
  std::shared_ptr<runtime::DiagnosticLog> diagnostics = std::make_shared<runtime::DiagnosticLog>();
  /// Receives each new dead letter's label and stored reason, on any thread; null: the log does.
  std::function<void(std::string_view, std::string_view)> on_dead_letter{};

  /// @return the rows that a shared journal has changed, for Flow::apply()
  core::Result<core::Journal::Snapshot> commit(const core::Transaction& transaction) const {
    if (shared) return shared->commit_and_read(transaction);
    FLEXI_TRY(journal.commit(transaction));
    return core::Journal::Snapshot();
  }
};

}  // namespace flexi::pipeline
