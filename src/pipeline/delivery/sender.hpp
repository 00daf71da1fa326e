// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>

#include "pipeline/delivery/batch_sender.hpp"
#include "pipeline/delivery/cursor_state.hpp"
#include "pipeline/delivery/range_sender.hpp"
#include "pipeline/delivery/request_sender.hpp"
#include "pipeline/stage_timer.hpp"
#include "pipeline/steps/output_sender.hpp"
#include "runtime/async/wait_observer.hpp"

namespace flexi::pipeline {

/// The task that delivers the records of one cursor, in the way that its destination needs, and commits their outcomes.
/// A record is sent only after the outcome of its predecessor is committed or in the same batch, so a crash cannot
/// reorder them.
/// Lifetime/threads: any thread; the destructor stops it
class Sender {
 public:
  /// @param writer Delivery::writer
  /// @param lease  null outside a cluster
  Sender(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer, std::shared_ptr<Lease> lease);
  ~Sender();

  /// Takes effect after the current batch; requests in flight are still awaited.
  /// @param destination none: nothing more is sent
  void set_destination(std::optional<DestinationSpec> destination);
  bool has_requests_in_flight() const { return requests_.has_requests_in_flight(); }
  /// Whether it has no destination, and is neither delivering nor waiting for an answer.
  bool is_idle() const;
  /// Ends the back-off and any Retry-After.
  void retry_now();
  /// The sources have stopped, so records should not wait for others.
  void end_input();
  /// Fills in what is not in its CursorRow.
  void describe(DestinationStatus& status) const { cursor_.describe(status); }

 private:
  core::Timestamp step();
  core::Result<core::Timestamp> work();
  void adopt_destination();

  mutable std::mutex mutex_;  ///< the next two members, and changes of the third
  std::optional<DestinationSpec> next_destination_;
  bool has_destination_ = false;
  std::atomic<bool> destination_changed_ = false;
  std::atomic<bool> retry_now_ = false;

  /// A stop lets an ordinary delivery end, and then interrupts what takes longer, such as an index build.
  std::atomic<std::chrono::steady_clock::time_point> interrupt_at_{std::chrono::steady_clock::time_point::max()};
  runtime::WaitObserver waits_{[this] { return std::chrono::steady_clock::now() > interrupt_at_.load(); }};

  const std::shared_ptr<Scheduler::Task> task_;
  CursorState cursor_;
  runtime::Metrics::Counter cpu_seconds_ =
      StageTimer::counter(cursor_.environment().metrics,
                          cursor_.flow().is_for_steps({cursor_.id()}) ? "steps" : "delivery");
  ServerSlots::Claim slot_{*cursor_.environment().server_slots, *task_};
  BatchSender batches_{cursor_, slot_};
  RangeSender ranges_{cursor_};
  RequestSender requests_{cursor_, task_};
  OutputSender outputs_{cursor_, destination_changed_};
};

}  // namespace flexi::pipeline
