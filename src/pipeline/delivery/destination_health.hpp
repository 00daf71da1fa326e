// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "pipeline/environment.hpp"
#include "pipeline/status.hpp"

namespace flexi::pipeline {

/// Tells operators why a destination is failing, in its status and in the log.
/// Lifetime/threads: any thread
class DestinationHealth {
 public:
  explicit DestinationHealth(const Environment& environment) : environment_(environment) {}

  /// The result of an attempt.
  /// @param destination none: it has been removed since
  /// @param error null: it works
  void report(const std::optional<DestinationSpec>& destination, const core::Error* error);
  /// Replaces the current failure without an attempt.
  /// @param reason empty: there is none
  void set_failure(std::string reason);
  /// Shows a failure that the journal has stored, unless this process has seen one.
  void restore_failure(const std::string& reason);
  /// @param status already has its counts
  void describe(DestinationStatus& status) const;

 private:
  const Environment& environment_;
  mutable std::mutex mutex_;  ///< the members below
  std::string failure_, last_error_;
  core::Timestamp last_error_at_{};
  bool failure_outlasts_backlog_ = false;
};

}  // namespace flexi::pipeline
