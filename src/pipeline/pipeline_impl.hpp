// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state behind Pipeline, shared by the files that implement it.

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>

#include "pipeline/pipeline.hpp"
#include "pipeline/receipts.hpp"
#include "pipeline/reconcile.hpp"
#include "pipeline/retained_meter.hpp"
#include "pipeline/sender.hpp"
#include "pipeline/source_reader.hpp"
#include "pipeline/supervisor.hpp"

namespace flexi::pipeline {

/// A flow and its tasks. It lives as long as the pipeline, even if its action is removed.
struct RunningFlow {
  RunningFlow(const Environment& environment, FlowMetrics& metrics, core::FlowRow row)
      : flow(environment, std::move(row)), writer(flow, metrics) {}
  Flow flow;
  Writer writer;
  std::string origin_host;                ///< FlowSpec::origin_host; guarded by Pipeline::Impl::mutex
  std::vector<std::string> origin_names;  ///< likewise
};

SourceStatus paused_status(const std::string& action, const SourceSpec& spec, const core::SourceRow& row,
                           const std::string& reason);

struct Pipeline::Impl {
  explicit Impl(Environment given) : environment(given), metrics(environment.metrics) {}

  struct ConfiguredSource {
    core::RowId id, flow;
    std::string action;
    SourceSpec spec;
  };
  struct ConfiguredDestination {
    core::RowId id, flow;
    DestinationSpec spec;
  };

  RunningFlow& running(core::RowId id) const;
  Flow& flow(core::RowId id) const { return running(id).flow; }
  std::vector<RunningFlow*> all_flows() const;
  /// As Flow::apply(), for all flows. It adds those that are new.
  void apply(const core::Transaction& transaction, const core::Journal::Snapshot& changed);
  core::Result<void> commit(const core::Transaction& transaction);
  /// As Flow::lock_journal(). @param ids empty: all flows
  core::Result<std::unique_ptr<core::SharedJournal::Lock>> lock_journal(const std::vector<core::RowId>& ids);
  /// Of the tasks of this process.
  Status local_status() const;
  std::vector<core::CursorRow> all_cursors() const;

  // These require `administration`.
  core::Result<std::vector<std::string>> configure(std::vector<FlowSpec> wanted, const SourceChoices& choices);
  void stop_readers_missing_from(const std::vector<FlowSpec>& wanted);
  /// @param locked the flows whose write locks are held
  void configure_writers(const Reconciliation& plan, const std::vector<RunningFlow*>& locked);
  void start_tasks(const Reconciliation& plan);
  void configure_meter(const Reconciliation& plan);
  void remove_sender(core::RowId cursor);
  void retry_locally(core::RowId endpoint);
  /// Its own row, and those of the same source on other hosts.
  core::Result<std::vector<core::RowId>> rows_of(const ConfiguredSource& source) const;
  struct Evacuation;
  core::Result<Moved> evacuate(const std::vector<core::CursorRow>& cursors, const Evacuation& how,
                               const core::CallContext& context);
  /// Stops these sources, commits what `change` then makes, and starts those that may run.
  core::Result<void> change_sources(const std::vector<core::RowId>& ids,
                                    const std::function<core::Result<core::Transaction>()>& change);
  /// The configured destinations with this label or of this action. @return conflict if RabbitMQ holds their backlog
  core::Result<std::vector<core::CursorRow>> destinations_named(const std::string& name) const;
  core::Error unknown_endpoint(const std::string& name) const;

  core::Result<std::vector<MessageDetails>> find_messages(const core::MessageId& id, Detail detail) const;
  core::Result<core::HeldRow> find_dead_letter(const core::DeadLetterKey& key) const;
  core::Result<core::DeadLetter> letter_of(const core::HeldRow& row) const;

  const Environment environment;
  FlowMetrics metrics;
  RetainedMeter retained{environment.scheduler};

  std::mutex administration;  ///< serialises configuration and operators' commands; taken before any write lock
  std::vector<FlowSpec> specs;
  bool reading = false, stopped = false;

  /// The remaining members change only under this and, except for `flows`, `administration`.
  mutable std::shared_mutex mutex;
  std::string epoch;
  std::atomic<std::uint64_t> generation = 0;  ///< of `flows`; see generation.hpp
  std::map<core::RowId, std::unique_ptr<RunningFlow>> flows;
  std::map<std::string, RunningFlow*, std::less<>> configured;
  std::map<core::RowId, std::unique_ptr<Sender>> senders;
  std::map<core::RowId, std::unique_ptr<SourceReader>> readers;
  std::vector<ConfiguredDestination> destinations;
  std::vector<ConfiguredSource> sources;  ///< running or paused
  std::vector<SourceStatus> waiting_sources, paused_sources;

  std::unique_ptr<Supervisor> supervisor;  ///< starts and stops the tasks in a cluster; null otherwise
};

}  // namespace flexi::pipeline
