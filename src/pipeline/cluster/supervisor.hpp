// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs the sources and destinations whose leases this process holds.
//
// Invariants
//   - A task starts from state that was read after its lease was acquired, and all its commits carry the lease's token.
//   - A lease is released only after its task has stopped and committed.
//   - A process offers an endpoint only while the journal has the address that its own settings give it; AddressBook
//   decides which that is.
// Recovery: whatever goes wrong forfeits the lease. Its task is stopped, and is started again like any other.

#include "pipeline/admin/reconcile.hpp"
#include "pipeline/cluster/address_book.hpp"
#include "pipeline/cluster/membership.hpp"
#include "pipeline/pipeline.hpp"

namespace flexi::pipeline {

struct ConfiguredDestination;
struct ConfiguredSource;

/// Lifetime/threads: part of Pipeline::Impl
class Supervisor {
 public:
  explicit Supervisor(Pipeline::Impl& pipeline);

  // Any thread.
  void wake() { task_->wake(); }
  core::Result<void> refresh();
  Status status() const;
  /// What a caller is told while the journal is unavailable.
  std::optional<core::Error> outage() const;
  /// No task is started afterwards. Requires that `administration` is not held.
  void stop() { task_->stop(); }

  // These require `administration`.
  /// As Pipeline::configure(). The first configuration is kept until the journal is available.
  core::Result<std::vector<std::string>> configure(std::vector<FlowSpec> specs);
  /// Before reconciling, under the lock of all flows.
  core::Result<OtherProcesses> other_processes();
  /// Before committing the plan: tells the other processes of its endpoints, and revokes the leases of those that it
  /// changes.
  core::Result<void> prepare(Reconciliation& plan);
  /// Reads the stored endpoints, and starts and stops tasks accordingly. After a failure, the task continues.
  void update();
  /// After all tasks have stopped.
  void leave() {
    first_specs_.clear();
    membership_.leave();
  }

 private:
  struct Holding {
    std::shared_ptr<Lease> lease;
    std::int64_t retries = 0;
    bool is_leaving = false;  ///< its requests in flight are awaited
    std::shared_ptr<core::Destination> prototype{}, opened{};
    std::uint64_t generation = 0;  ///< of the settings that its sender has
  };
  using Slots = std::map<core::RowId, std::int64_t>;

  core::Timestamp step();
  core::Result<void> supervise();
  /// Stops all tasks and replaces the flows' mirrors. The process then joins again.
  core::Result<void> enter_generation();
  /// Of this process's own tasks, with the reason why it cannot commit.
  Status own_status() const;
  core::Result<void> load();
  core::Result<void> reconfigure_if_needed();
  core::Result<void> announce();
  core::Result<void> park_abandoned();
  const core::SourceRow* stored_source(core::RowId id) const;
  Slots wanted_slots(const core::Members& members) const;
  /// @param wanted null: only those whose leases are forfeited
  void stop_tasks(const Slots* wanted);
  core::Result<void> change_leases(const core::Members& members, const Slots& wanted);
  core::Result<void> start_tasks();
  void start_reader(const ConfiguredSource& source, std::size_t part);
  core::Result<void> start_sender(const ConfiguredDestination& destination, std::size_t part);
  void choose_maintainers(const core::Members& members);

  // In supervise_parts.cpp.
  /// Membership::Hooks::adopt. Any thread.
  bool adopt(const core::Journal::Snapshot& changed);
  void follow_layout();
  bool is_agreed(const ConfiguredSource& source) const;
  core::Result<void> divide_sources();
  /// Between acquiring leases and loading their rows.
  core::Result<void> await_divisions();
  /// A sum would be too low while a part has no reader. Requires the pipeline's `mutex`.
  void hide_partial_lag(Status& status, const core::Members& members) const;

  Pipeline::Impl& pipeline_;
  const Environment& environment_;
  const std::unique_ptr<Scheduler::Task> task_;
  Membership membership_;
  std::atomic<bool> has_joined_ = false;

  // Guarded by `administration`.
  std::vector<FlowSpec> first_specs_;
  core::Journal::Snapshot stored_;
  AddressBook addresses_;  ///< of `stored_`
  std::optional<std::int64_t> loaded_configuration_;
  std::int64_t reconciled_configuration_ = -1;
  std::uint64_t generation_ = 1, layout_generation_ = 0;
  std::vector<core::RowId> offered_;
  /// An endpoint has another address in the journal, and nobody offers it.
  std::optional<core::Timestamp> outdated_since_;
  std::map<core::RowId, Holding> holdings_;
};

}  // namespace flexi::pipeline
