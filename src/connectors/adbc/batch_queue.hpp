// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <span>

#include "connectors/adbc/arrow_batch.hpp"

namespace flexi::connectors::adbc {

/// Passes batches from the thread that encodes them to a driver, which asks for them on any thread.
/// Lifetime/threads: it outlives its stream, and the columns outlive it
class BatchQueue {
 public:
  explicit BatchQueue(std::span<const ColumnBuilder> columns) : columns_(columns) {}
  ~BatchQueue() {
    for (auto& batch : batches_) batch.release(&batch);
  }

  /// Waits for room.
  void push(ArrowArray batch) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return is_closed_ || batches_.size() < kMaxBatches; });
    if (is_closed_) batch.release(&batch);
    else batches_.push_back(batch);
    changed_.notify_all();
  }

  /// The stream ends after the batches that it has.
  void close() {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    changed_.notify_all();
  }

  ArrowStream stream() {
    return {.get_schema = get_schema,
            .get_next = get_next,
            .get_last_error = [](ArrowStream*) -> const char* { return nullptr; },
            .release = [](ArrowStream* self) { self->release = nullptr; },
            .owner = this};
  }

 private:
  static constexpr std::size_t kMaxBatches = 12;  ///< a driver may pause to compress a row group

  static int get_schema(ArrowStream* stream, ArrowSchema* schema) {
    *schema = export_schema(static_cast<BatchQueue*>(stream->owner)->columns_);
    return 0;
  }

  static int get_next(ArrowStream* stream, ArrowArray* batch) {
    auto& self = *static_cast<BatchQueue*>(stream->owner);
    std::unique_lock lock(self.mutex_);
    self.changed_.wait(lock, [&self] { return self.is_closed_ || !self.batches_.empty(); });
    *batch = {};
    if (self.batches_.empty()) return 0;
    *batch = self.batches_.front();
    self.batches_.pop_front();
    self.changed_.notify_all();
    return 0;
  }

  const std::span<const ColumnBuilder> columns_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<ArrowArray> batches_;
  bool is_closed_ = false;
};

}  // namespace flexi::connectors::adbc
