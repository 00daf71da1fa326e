// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "core/request.hpp"
#include "core/result.hpp"
#include "runtime/config/options.hpp"

namespace flexi::services::lab {

struct LabOptions {
  bool enabled = true;
  std::int64_t max_rate = 10'000;
  std::int64_t max_seconds = 60;
  std::int64_t max_in_flight = 1'000;
  std::int64_t max_payload_bytes = 65'536;
  std::chrono::milliseconds patience{10'000};

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

/// One race: what each way is given.
struct Plan {
  std::vector<core::Via> ways;
  core::LogEntry entry;
  core::Ack ack = core::Ack::stored;
  std::int64_t rate = 200;  ///< requests a second of each way; 0: as fast as answers come
  std::chrono::seconds length{5};
  std::int64_t in_flight = 32;  ///< requests at a time of each way

  std::int64_t payload_bytes() const { return static_cast<std::int64_t>(entry.name.size() + entry.data.size()); }
};

/// The rules of the service that owns the messages.
using PayloadCheck = std::function<core::Result<void>(const core::Payload& payload)>;

/// @param json {"ways"?,"payload"?:{"name","data"},"ack"?,"rate"?,"seconds"?,"in_flight"?}
/// @return invalid_argument that names the field, and the option where it is a limit
core::Result<Plan> read_plan(std::string_view json, const LabOptions& options, const PayloadCheck& check);

}  // namespace flexi::services::lab
