// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state behind Pipeline, shared by the files that implement it.

#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>

#include "pipeline/pipeline.hpp"
#include "pipeline/receipts.hpp"
#include "pipeline/reconcile.hpp"
#include "pipeline/sender.hpp"
#include "pipeline/source_reader.hpp"

namespace flexi::pipeline {

/// A flow and its tasks. It lives as long as the pipeline, even if its action is removed.
struct RunningFlow {
  RunningFlow(const Environment& environment, FlowMetrics& metrics, core::FlowRow row) : flow(environment, std::move(row)), writer(flow, metrics) {}
  Flow flow;
  Writer writer;
};

struct Pipeline::Impl {
  explicit Impl(Environment given) : environment(given), metrics(environment.metrics) {}

  Flow& flow(core::RowId id) const;
  std::vector<core::CursorRow> all_cursors() const;

  // These require `administration`.
  core::Result<std::vector<std::string>> configure(std::vector<FlowSpec> wanted, const SourceChoices& choices);
  void apply(const core::Transaction& changes);
  void stop_readers_missing_from(const std::vector<FlowSpec>& wanted);
  void configure_writers(const Reconciliation& plan);
  void start_tasks(const Reconciliation& plan);
  void remove_sender(core::RowId cursor);
  struct Evacuation;
  core::Result<Moved> evacuate(const std::vector<core::CursorRow>& cursors, const Evacuation& how, const core::CallContext& context);
  /// Stops these sources, commits what `change` then makes, and starts those that may run.
  core::Result<void> change_sources(const std::vector<core::RowId>& ids, const std::function<core::Result<core::Transaction>()>& change);
  /// The configured destinations with this label or of this action. @return conflict if RabbitMQ holds their backlog
  core::Result<std::vector<core::CursorRow>> destinations_named(const std::string& name) const;
  core::Error unknown_endpoint(const std::string& name) const;

  core::Result<std::vector<MessageDetails>> find_messages(const core::MessageId& id, Detail detail) const;
  core::Result<core::HeldRow> find_dead_letter(const core::DeadLetterKey& key) const;
  core::Result<core::DeadLetter> letter_of(const core::HeldRow& row) const;

  const Environment environment;
  FlowMetrics metrics;
  std::string epoch;

  std::mutex administration;  ///< serialises configuration and operators' commands; taken before any write lock
  std::vector<FlowSpec> specs;
  bool reading = false, stopped = false;

  mutable std::shared_mutex mutex;  ///< the remaining members change only under this and `administration`
  std::map<core::RowId, std::unique_ptr<RunningFlow>> flows;
  std::map<std::string, RunningFlow*, std::less<>> configured;
  std::map<core::RowId, std::unique_ptr<Sender>> senders;
  std::map<core::RowId, std::unique_ptr<SourceReader>> readers;
  struct ConfiguredSource {
    core::RowId id;
    std::string action;
    SourceSpec spec;
  };
  std::vector<ConfiguredSource> sources;  ///< running or paused
  std::vector<SourceStatus> waiting_sources, paused_sources;
};

}  // namespace flexi::pipeline
