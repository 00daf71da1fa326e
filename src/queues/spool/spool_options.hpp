// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "runtime/config/options.hpp"

namespace flexi::queues::spool {

struct SpoolOptions {
  std::string directory{};
  std::int64_t max_messages = 1'000'000;
  std::int64_t max_bytes = 1'073'741'824;
  std::chrono::milliseconds patience{3'000};
  std::int64_t batch = 500;
  std::chrono::milliseconds attempt_timeout{30'000};
  std::chrono::milliseconds retry_delay{100};
  std::chrono::milliseconds max_retry_delay{5'000};
  std::int64_t max_attempts = 10;
  std::chrono::milliseconds adopt_interval{5'000};

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

}  // namespace flexi::queues::spool
