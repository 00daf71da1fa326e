// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/disk_space.hpp"
#include "core/flow_fwd.hpp"
#include "core/journal.hpp"
#include "core/table_progress.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::pipeline {

struct SourceStatus {
  enum class State { reading, failing, ended, waiting, paused };
  std::string action, source, label;
  State state = State::reading;
  std::string reason{};  ///< why it is failing or waiting, and what to do
  /// Records since the process started; `committed` includes the duplicates.
  std::uint64_t committed = 0, duplicates = 0;
  std::string last_loss{};  ///< the last Intake::report_lost()
  core::Timestamp last_loss_at{};
  bool is_input_wrong = false;  ///< it is failing because its input is missing or invalid, rather than unreachable
  std::uint64_t done = 0, total = 0;   ///< Intake::report_progress()
  std::optional<std::uint64_t> lag{};  ///< unread records, if known
  std::string position{};
  std::string owner{};                            ///< in a cluster, the processes that read it
  std::optional<std::uint64_t> retained_bytes{};  ///< Source::retained_bytes()
  std::vector<core::TableProgress> tables{};
  std::uint64_t control_events = 0;            ///< of `committed`, in this process
  std::optional<std::uint64_t> lag_seconds{};  ///< see LagMeter; none: unknown
  bool is_lag_per_member = false;              ///< the `lag` of a cluster is the sum of its members'
  bool is_lagging = false;                     ///< set by the server, which knows the threshold
  std::uint64_t lost = 0;                      ///< Losses::count, ever
  bool only_waits_for_lock = false;            ///< it counts as failing, although no attempt has failed yet
};

/// A run of a job that has ended.
struct JobRun {
  core::Timestamp ended_at{};
  std::chrono::milliseconds duration{};
  bool has_failed = false;
  std::string result{};
};

/// What the last run of a sync has done to one table.
struct JobTable {
  std::string name{};
  std::int64_t read = 0, inserted = 0, updated = 0, deleted = 0, unchanged = 0;
  std::string error{};  ///< empty: it has succeeded
  core::Timestamp last_success_at{};
};

/// The runs of an action with `sync` or `replace`. A time is zero if there is no such run.
struct JobStatus {
  core::Timestamp last_success_at{}, last_run_at{};  ///< when they ended
  bool has_failed = false;                           ///< the last run
  std::string last_result{};                         ///< what it did, or why it failed
  core::Timestamp next_run_at{};
  std::vector<JobRun> runs{};      ///< the latest ones, newest first
  std::vector<JobTable> tables{};  ///< the failed ones first
  std::int64_t omitted_tables = 0;
};

struct DestinationStatus {
  std::string action, destination, label;
  bool parked = false;          ///< it is no longer configured
  std::string failure{};        ///< empty: the last attempt succeeded, or it no longer matters
  std::uint64_t delivered = 0;  ///< since the process started
  core::CursorCounts counts{};
  core::Timestamp oldest{};  ///< when the oldest pending record was accepted; zero: there is none, or it is parked
  std::string paused{};      ///< why
  std::string last_error{};  ///< since the process started
  core::Timestamp last_error_at{}, held_until{};  ///< the latter by Retry-After
  std::string owner{};                            ///< in a cluster, the process that delivers to it
  std::uint64_t delivered_elsewhere = 0;          ///< of `delivered`, by other processes
  bool is_steps = false;
  std::uint64_t control_events = 0;     ///< of `delivered`, in this process
  std::string rejection{};              ///< set while all messages become dead letters
  std::chrono::milliseconds max_age{};  ///< how long it may collect messages for an object, or take for a job's run
  bool is_lagging = false;              ///< as in SourceStatus
  bool has_parts = false;               ///< so it may have several owners
  std::string progress{};               ///< CursorRow::progress
  std::optional<JobStatus> job{};       ///< set by the server, which knows the schedule
};

struct QuotaStatus {
  std::string action;
  std::int64_t messages = 0, bytes = 0;
  bool full = false;                    ///< sources are paused and callers are refused
  bool disk_full = false;               ///< the journal's disk is a reason for `full`
  bool dead_letters_fill_disk = false;  ///< so only an operator can end `disk_full`
  double fill = 0;                      ///< of the limit that is nearer
  std::int64_t journal_bytes = 0;       ///< including retained messages, uncompressed
};

struct NodeStatus {
  std::string name;
  bool is_self = false, expired = false;
  std::int64_t leases = 0;
};

struct Status {
  std::vector<SourceStatus> sources{};
  std::vector<DestinationStatus> destinations{};  ///< includes former destinations, whose backlog may be empty
  std::vector<QuotaStatus> quotas{};
  std::vector<NodeStatus> nodes{};                       ///< of a cluster
  std::string outage{};                                  ///< why its journal cannot be used
  std::vector<runtime::LoggedDiagnostic> diagnostics{};  ///< the latest of each process
  core::DiskSpace space{};                               ///< of the journal
};

}  // namespace flexi::pipeline
