// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state behind Pipeline, shared by the files that implement it.

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>

#include "pipeline/admin/receipts.hpp"
#include "pipeline/admin/reconcile.hpp"
#include "pipeline/cluster/parts.hpp"
#include "pipeline/cluster/supervisor.hpp"
#include "pipeline/delivery/sender.hpp"
#include "pipeline/intake/retained_meter.hpp"
#include "pipeline/intake/source_reader.hpp"
#include "pipeline/pipeline.hpp"

namespace flexi::pipeline {

inline constexpr Retention kRetentionOfRemovedActions{std::chrono::days(7), 1 << 30};

/// A flow and its tasks. It lives as long as the pipeline, even if its action is removed.
struct RunningFlow {
  RunningFlow(const Environment& environment, FlowMetrics& metrics, core::FlowRow row)
      : flow(environment, std::move(row)), writer(flow, metrics) {}
  Flow flow;
  Writer writer;
  std::string origin_host;                ///< FlowSpec::origin_host; guarded by Pipeline::Impl::mutex
  std::vector<std::string> origin_names;  ///< likewise
  bool refuses_callers = false;           ///< likewise
};

SourceStatus paused_status(const std::string& action, const SourceSpec& spec, const core::SourceRow& row,
                           const std::string& reason);

struct ConfiguredSource {
  core::RowId id, flow;
  std::string action;
  SourceSpec spec;
};
struct ConfiguredDestination {
  core::RowId id, flow;
  DestinationSpec spec;
};

struct Pipeline::Impl {
  explicit Impl(Environment given) : environment(given), metrics(environment.metrics) {}

  RunningFlow& running(core::RowId id) const;
  Flow& flow(core::RowId id) const { return running(id).flow; }
  std::vector<RunningFlow*> all_flows() const;
  /// As Flow::apply(), for all flows. It adds those that are new.
  void apply(const core::Transaction& transaction, const core::Journal::Snapshot& changed);
  core::Result<void> commit(const core::Transaction& transaction);
  /// As Flow::lock_journal().
  /// @param ids empty: all flows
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
  void configure_losses(const Reconciliation& plan);
  void configure_meter(const Reconciliation& plan);
  void remove_sender(core::RowId cursor);
  void retry_locally(core::RowId endpoint);
  /// Its own row, and those of the same source on other hosts.
  core::Result<std::vector<core::RowId>> rows_of(const ConfiguredSource& source) const;

  // In part_tasks.cpp. These require `administration` too.
  /// As commit(), for a transaction that concerns the endpoints of roots.
  core::Result<void> commit_for_parts(core::Transaction transaction);
  /// Gives the parts their share of the quota and of the retention. Requires that no write lock is held.
  void adopt_layout(Layout stored);
  /// Sets `divisions`.
  /// @param is_agreed whether a source's setting may take effect
  void plan_divisions(const std::function<bool(const ConfiguredSource&)>& is_agreed);
  /// False while its partitions are about to move, or if its settings do not allow the parts that it still has.
  bool may_read(const ConfiguredSource& source) const;
  /// Whether it is among `divisions`, and the backlogs that this process knows of are delivered.
  bool is_ready_to_divide(const ConfiguredSource& source) const;
  /// Requires the journal's lock, and outside a cluster that its readers have stopped.
  /// @return whether it is done
  core::Result<bool> divide(const ConfiguredSource& source);
  /// It still has the root's `ordered`.
  core::Result<DestinationSpec> spec_of_part(const ConfiguredDestination& destination, std::size_t part) const;
  void remove_readers(core::RowId source);
  /// Outside a cluster, whether start_parts() runs the source.
  static bool has_parts(const SourceSpec& spec, const core::SourceRow& row);
  core::Result<void> start_parts(const Reconciliation& plan);
  core::Result<void> update_parts();
  core::Result<void> start_part_senders();
  void start_part_readers(const core::Journal::Snapshot& stored);
  core::Timestamp divide_locally();

  // In part_status.cpp.
  /// Of all parts of a configured flow. Requires `mutex`.
  QuotaStatus quota_of(core::RowId root) const;
  /// Adds the number of parts to the sources, and why they wait.
  void describe_parts(Status& status) const;

  struct Evacuation;
  core::Result<Moved> evacuate(const std::vector<core::CursorRow>& cursors, const Evacuation& how,
                               const core::CallContext& context);
  /// Stops these sources, commits what `change` then makes, and starts those that may run.
  core::Result<void> change_sources(const std::vector<core::RowId>& ids,
                                    const std::function<core::Result<core::Transaction>()>& change);
  /// The configured destinations with this label or of this action.
  /// @return conflict if RabbitMQ holds their backlog
  core::Result<std::vector<core::CursorRow>> destinations_named(const std::string& name) const;
  core::Error unknown_endpoint(const std::string& name) const;

  core::Result<std::vector<MessageDetails>> find_messages(const core::MessageId& id, Detail detail) const;
  core::Result<core::HeldRow> find_dead_letter(const core::DeadLetterKey& key) const;
  core::Result<core::DeadLetter> letter_of(const core::HeldRow& row) const;

  const Environment environment;
  FlowMetrics metrics;
  RetainedMeter retained{environment.scheduler};
  LossMeter losses{environment};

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

  Layout layout;
  std::map<core::RowId, std::size_t> divisions;  ///< the sources that are stopped until they have this many parts
  std::unique_ptr<Scheduler::Task> divider;      ///< runs divide_locally(); null until it is needed
  bool are_parts_outdated = false;               ///< their tasks have not followed a division yet
  std::unique_ptr<Supervisor> supervisor;        ///< starts and stops the tasks in a cluster; null otherwise
};

}  // namespace flexi::pipeline
