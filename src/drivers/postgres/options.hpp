// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "runtime/config/options.hpp"

namespace flexi::drivers::postgres {

struct PostgresOptions {
  std::string dsn{};
  std::int64_t connections = 4;
  std::int64_t pipeline_depth = 256;
  std::int64_t queue_limit = 10'000;
  std::chrono::milliseconds connect_timeout{3'000};
  std::chrono::milliseconds statement_timeout{5'000};
  std::chrono::milliseconds reconnect_delay{100};
  std::chrono::milliseconds max_reconnect_delay{5'000};

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
};

}  // namespace flexi::drivers::postgres
