// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>

#include "runtime/config/options.hpp"

namespace flexi::queues::embedded {

struct QueueOptions {
  std::int64_t max_messages = 1'000'000;
  std::int64_t max_bytes = 1'073'741'824;
  std::int64_t max_waiting_writes = 20'000;
  std::int64_t max_waiting_bytes = 268'435'456;
  std::int64_t max_waiters = 10'000;
  std::int64_t max_transient = 1'000;
  std::chrono::milliseconds max_wait{300'000};
  std::int64_t prefetch = 256;
  std::int64_t concurrency = 64;
  std::chrono::milliseconds attempt_timeout{30'000};
  std::chrono::milliseconds retry_delay{200};
  double retry_factor = 2;
  std::chrono::milliseconds max_retry_delay{60'000};
  double retry_jitter = 0.2;
  std::int64_t max_attempts = 10;
  std::int64_t delivery_limit = 10;
  std::chrono::milliseconds snapshot_wait{60'000};
  std::chrono::milliseconds keep_ids{86'400'000};
  std::int64_t max_kept_ids = 1'000'000;

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

}  // namespace flexi::queues::embedded
