// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "pipeline/crash_guard.hpp"
#include "pipeline/flow_metrics.hpp"
#include "pipeline/forwarder.hpp"
#include "pipeline/lease.hpp"
#include "pipeline/outgoing_batch.hpp"
#include "pipeline/window.hpp"

namespace flexi::pipeline {

/// Delivers the records of one cursor and commits their outcomes. An ordered destination gets one batch at a time, which is retried in place
/// (send_batch.cpp). A RequestTarget gets concurrent requests, at most one per key (send_requests.cpp). In both cases a record is sent only
/// after the outcome of its predecessor is committed or in the same batch, so a crash cannot reorder them. What steps and `action:`
/// destinations produce is appended in the transaction that commits those outcomes (send_outputs.cpp).
/// Lifetime/threads: any thread; the destructor stops it
class Sender {
 public:
  /// @param writer Delivery::writer
  /// @param lease  null outside a cluster
  Sender(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer, std::shared_ptr<Lease> lease);
  ~Sender();

  /// Takes effect after the current batch; requests in flight are still awaited. @param destination none: nothing more is sent
  void set_destination(std::optional<DestinationSpec> destination);
  bool has_requests_in_flight() const { return in_flight_ > 0; }
  /// Whether it has no destination, and is neither delivering nor waiting for an answer.
  bool is_idle() const;
  /// Ends the back-off and any Retry-After.
  void retry_now();
  /// Fills in what is not in its CursorRow.
  void describe(DestinationStatus& status) const;

 private:
  static constexpr std::size_t kMaxDeliveryRecords = 65'536, kMaxDeliveryBytes = 4 << 20;
  using Item = Window::Item;
  using Answer = std::pair<core::Offset, core::Result<core::Reply>>;
  struct Response {
    std::vector<core::Offset> offsets;  ///< of the request's records
    core::Result<core::Reply> result;
    std::chrono::microseconds duration;
  };
  /// Shared with requests in flight, which may outlive the sender.
  struct Inbox {
    std::mutex mutex;
    std::vector<Response> responses;
  };
  enum class Fault { record, maybe_record, destination };

  core::Timestamp step();
  core::Result<core::Timestamp> work();
  void adopt_destination();
  void end_back_off();
  core::Result<void> commit();
  bool may_send() const { return !lease_ || lease_->is_valid(environment_.scheduler.now()); }
  core::Result<void> fill_window(std::size_t max_records, std::size_t max_bytes, Window::Storage storage);
  /// Commits the crash guard's mark, if one is needed.
  core::Result<void> arm(std::size_t records, core::Offset last);

  core::Result<core::Timestamp> send_batch();
  void resume_destination();
  void save_checkpoint();
  void deliver_batch(std::size_t count);
  void back_off(core::Error error);

  class StepSink;
  core::Result<core::Timestamp> send_outputs();
  core::Result<void> run_steps(std::span<Item> items, std::size_t room);
  void pass_to_action(std::span<Item> items);

  core::Result<core::Timestamp> send_requests();
  std::vector<core::Offset> select_requests(std::size_t limit, core::Timestamp& next_retry);
  /// How many requests may start now. @param next when that may change, if it is the clock that limits them
  std::size_t request_allowance(core::Timestamp& next);
  /// None: the record is finished instead.
  std::optional<core::Request> prepare_request(Item& item);
  void send_request(core::Request request, std::vector<core::Offset> offsets);
  void send_lines(std::span<const core::Offset> selected);
  void collect_answers();
  void collect_failure(const Response& response);
  Fault judge_failure(const core::Error& error);

  /// Finishes a record that must not be sent, because it has expired or crashes the process. @return whether it did
  bool withhold(Item& item, const core::Entry& entry);
  /// For a record whose caller waits for `stored`. @return false if another caller was answered `accepted`, or has a deadline after `time`
  bool abandon(const Item& item, const core::Entry& entry, core::Timestamp time);
  void finish(Item& item, Outcome outcome);
  void filter(Item& item, const core::Entry& entry);
  void fail(Item& item, core::Error error, Fault fault, std::chrono::microseconds duration = {});
  std::chrono::milliseconds retry_delay(std::int64_t failures, const core::Error& error);
  /// @param error null: it works
  void report_health(const core::Error* error);

  Flow& flow_;
  const Environment& environment_;
  FlowMetrics& metrics_;
  const core::RowId cursor_;
  const std::string writer_;
  const std::shared_ptr<Lease> lease_;

  // Used by the task only.
  Window window_;
  CrashGuard guard_;
  std::optional<DestinationSpec> destination_;
  std::string action_;  ///< Delivery::action, which a rename must not change
  RetryPolicy retry_;
  OutgoingBatch outgoing_;
  std::optional<Forwarder> forwarder_;  ///< for the next commit
  bool resumed_ = false;
  std::size_t batch_limit_ = kMaxDeliveryRecords;
  core::Timestamp retry_at_{}, committed_at_{};
  core::Timestamp commit_at_ = core::Timestamp::max();  ///< when the window's changes are due to be committed
  core::Timestamp next_request_at_{};                   ///< by RequestPolicy::rate
  std::int64_t rejections_ = 0;                         ///< in a row
  std::vector<core::AttemptRow> attempts_;              ///< for the next commit
  std::string pause_;                                   ///< likewise
  std::int64_t destination_failures_ = 0, journal_failures_ = 0, redelivered_ = 0;
  runtime::Metrics::Counter filtered_counter_;
  std::vector<Answer> for_waiters_;  ///< passed on after the next commit

  std::atomic<std::int64_t> in_flight_ = 0;
  std::atomic<std::uint64_t> delivered_ = 0;
  std::atomic<core::Timestamp> oldest_{}, held_until_{};
  std::atomic<bool> retry_now_ = false;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();

  mutable std::mutex mutex_;  ///< the members down to `task_`
  std::optional<DestinationSpec> next_destination_;
  bool destination_changed_ = false, has_destination_ = false;
  std::string failure_, last_error_;
  core::Timestamp last_error_at_{};
  bool failure_outlasts_backlog_ = false;

  const std::shared_ptr<Scheduler::Task> task_;
};

}  // namespace flexi::pipeline
