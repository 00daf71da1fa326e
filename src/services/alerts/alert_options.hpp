// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "runtime/config/options.hpp"

namespace flexi::services::alerts {

struct AlertOptions {
  std::vector<std::string> to{};
  std::string form = "auto";
  std::chrono::milliseconds after{60'000};
  std::chrono::milliseconds waiting{300'000};
  std::int64_t queue_percent = 80;
  std::int64_t disk_percent = 90;
  std::int64_t retained_bytes = std::int64_t{4} << 30;
  std::chrono::milliseconds interval{10'000};

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

}  // namespace flexi::services::alerts
