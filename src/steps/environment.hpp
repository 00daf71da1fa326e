// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "core/call_context.hpp"
#include "core/diagnostics.hpp"
#include "core/flow_fwd.hpp"
#include "core/reply.hpp"
#include "expressions/row_changes.hpp"

namespace flexi::steps {

/// What steps need from outside. Steps that are only checked need nothing but `service`.
struct Environment {
  using Answer = std::function<void(core::Result<core::Reply>)>;
  /// Does not block. The answer comes once, on any thread, at the latest shortly after the deadline.
  using Service = std::function<void(core::Request, core::CallContext, Answer)>;
  using RowVisitor = std::function<core::Result<void>(const core::Record&, const core::Origin&)>;

  std::string action{};
  /// @return invalid_argument unless the action has a service
  std::function<core::Result<Service>(const std::string& action)> service{};
  /// @param path may end in the options of a file source
  std::function<core::Result<void>(const std::string& path, const RowVisitor& visit)> read_file{};
  core::Diagnostics diagnostics{};

  std::size_t concurrency = 64;  ///< calls in flight, for each step
  std::chrono::milliseconds timeout{30'000};
  std::int64_t max_attempts = 0;                      ///< of a call that fails while others succeed; 0: no limit
  bool counts_timeouts = false;                       ///< a call that times out may be its record's fault
  std::optional<expressions::MirrorPolicy> mirror{};  ///< set if the outputs reach a destination with apply=changes
  std::set<std::string> optional_fields{};            ///< that only some tables have, so `remove` does not miss them
};

}  // namespace flexi::steps
