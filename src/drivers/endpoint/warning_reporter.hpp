// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "core/destination.hpp"

namespace flexi::drivers {

/// Implemented by a destination that finds reasons for warnings while it delivers.
class WarningReporter {
 public:
  using Warn = std::function<void(const std::string&)>;

  virtual ~WarningReporter() = default;
  /// Called before the first delivery. @param warn called on the destination's thread
  virtual void report_warnings_to(Warn warn) = 0;
};

/// Does nothing if the destination is null, or has no warnings.
inline void forward_warnings(core::Destination* destination, WarningReporter::Warn warn) {
  if (auto* reporter = dynamic_cast<WarningReporter*>(destination)) reporter->report_warnings_to(std::move(warn));
}

}  // namespace flexi::drivers
