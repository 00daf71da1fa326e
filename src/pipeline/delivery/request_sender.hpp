// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "pipeline/delivery/cursor_state.hpp"

namespace flexi::pipeline {

/// Sends a webhook or service concurrent requests, at most one per key.
class RequestSender {
 public:
  /// @param task is woken for each response
  RequestSender(CursorState& cursor, std::shared_ptr<Scheduler::Task> task) : cursor_(cursor), task_(std::move(task)) {}

  /// @return when to call it next; an Error is the journal's
  core::Result<core::Timestamp> send();
  /// Gives the answered records their outcomes.
  void collect_answers();
  /// The destination has been replaced.
  void reset() { rejections_ = 0; }
  /// Any thread.
  bool has_requests_in_flight() const { return in_flight_ > 0; }

 private:
  using Item = Window::Item;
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

  std::vector<core::Offset> select_requests(std::size_t limit, core::Timestamp& next_retry);
  /// How many requests may start now.
  /// @param next when that may change, if it is the clock that limits them
  std::size_t request_allowance(core::Timestamp& next);
  /// None: the record is finished instead.
  std::optional<core::Request> prepare_request(Item& item);
  void send_request(core::Request request, std::vector<core::Offset> offsets);
  void send_lines(std::span<const core::Offset> selected);
  void collect_failure(const Response& response);
  Fault judge_failure(const core::Error& error);

  CursorState& cursor_;
  const std::shared_ptr<Scheduler::Task> task_;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
  OutgoingBatch outgoing_;
  std::size_t batch_limit_ = kMaxDeliveryRecords;
  core::Timestamp next_request_at_{};  ///< by RequestPolicy::rate
  std::int64_t rejections_ = 0;        ///< in a row
  std::atomic<std::int64_t> in_flight_ = 0;
};

}  // namespace flexi::pipeline
