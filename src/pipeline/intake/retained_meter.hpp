// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "pipeline/scheduler.hpp"
#include "pipeline/spec.hpp"
#include "pipeline/status.hpp"

namespace flexi::pipeline {

/// Measures what servers retain for the configured sources. It is independent of their readers, because most is
/// retained while nothing reads. A measurement that fails keeps the last value.
/// Lifetime/threads: any thread
class RetainedMeter {
 public:
  struct Target {
    SourceSpec spec;
    std::string reader, checkpoint;
  };

  explicit RetainedMeter(Scheduler& scheduler);
  ~RetainedMeter();

  /// Replaces the targets. New ones wait for start().
  void configure(std::vector<Target> targets);
  void set_checkpoint(const std::string& label, const std::string& checkpoint);
  void start();
  /// Sets their `retained_bytes`.
  void describe(std::vector<SourceStatus>& sources) const;

 private:
  struct Gauge;
  core::Timestamp measure(Gauge& gauge);

  Scheduler& scheduler_;
  mutable std::mutex mutex_;                              ///< also guards the gauges' targets and values
  std::map<std::string, std::unique_ptr<Gauge>> gauges_;  ///< by label
};

}  // namespace flexi::pipeline
