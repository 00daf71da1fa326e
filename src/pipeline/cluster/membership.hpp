// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>

#include "pipeline/cluster/lease.hpp"
#include "pipeline/environment.hpp"

namespace flexi::pipeline {

/// This process's row in a cluster. One task renews it and polls the journal, with a number of queries that does not
/// depend on the flows. Nothing that it calls waits for a source or a destination.
/// Lifetime/threads: any thread; outlives its leases
class Membership {
 public:
  /// An expired process still counts as having its endpoints for this long, or until it is replaced, so that its
  /// restart parks nothing.
  static constexpr std::chrono::seconds kGrace{30};

  struct Hooks {
    std::function<bool(const core::Journal::Snapshot&)> adopt;  ///< @return whether to poll again soon
    std::function<std::string()> report;                        ///< NodeRow::report
    std::function<void()> changed;  ///< the members, the configuration or a lease may have changed
  };
  Membership(const Environment& environment, Hooks hooks);

  /// The digits of ClusterOptions::place, then random ones.
  const std::string& id() const { return id_; }
  std::chrono::milliseconds heartbeat_interval() const;
  void start() { task_->wake(); }
  /// The next poll is followed by a heartbeat.
  void report_soon() { next_heartbeat_ = core::Timestamp(); }
  /// Expires at once, which frees all leases.
  void leave();

  core::Result<void> poll();
  core::Result<void> heartbeat();
  /// Sends a heartbeat if either list has changed.
  core::Result<void> announce(std::vector<core::RowId> configured, std::vector<core::RowId> offered);
  /// The lease is forfeited once the journal shows a later token.
  /// @param ends_with_process also once this process may have expired
  std::shared_ptr<Lease> track(core::LeaseRow row, bool ends_with_process);

  /// As of the last heartbeat.
  std::shared_ptr<const core::Members> members() const;
  /// Changes::configuration of the last poll.
  std::int64_t configuration() const { return configuration_; }
  /// Of the journal, as of the last poll.
  std::uint64_t generation() const;
  /// Why the last poll or heartbeat failed.
  std::optional<core::Error> outage() const;

 private:
  struct Tracked {
    std::weak_ptr<Lease> lease;
    bool ends_with_process = false;
  };

  core::Timestamp step();
  core::Result<void> send_heartbeat();
  void forfeit_lost_leases();
  void set_outage(std::optional<core::Error> error);

  const Environment& environment_;
  const Hooks hooks_;
  const std::string id_;
  std::atomic<core::Timestamp> valid_until_{}, next_heartbeat_{};
  std::atomic<std::int64_t> configuration_ = -1;
  std::atomic<bool> is_active_ = false;  ///< a poll has found changes
  std::chrono::milliseconds poll_interval_{0};

  std::mutex calls_;  ///< serialises the calls of the journal, and guards the next four members
  core::NodeRow self_;
  bool is_announced_ = false, has_left_ = false;
  std::string membership_;
  core::Timestamp connected_since_{};

  mutable std::mutex mutex_;  ///< the next three members
  std::shared_ptr<const core::Members> members_ = std::make_shared<core::Members>();
  std::optional<core::Error> outage_;
  std::vector<Tracked> tracked_;

  const std::unique_ptr<Scheduler::Task> task_;
};

}  // namespace flexi::pipeline
