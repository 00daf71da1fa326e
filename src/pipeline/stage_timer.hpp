// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctime>

#include "runtime/telemetry/metrics.hpp"

namespace flexi::pipeline {

/// Adds the CPU time that this thread uses during its lifetime to a counter. Tasks share their threads, so the system's
/// own figures cannot show which stage limits a flow.
class StageTimer {
 public:
  static runtime::Metrics::Counter counter(runtime::Metrics& metrics, const char* stage) {
    return metrics.counter("flexi_flow_cpu_seconds_total", "CPU time of flows in the stages steps, commit and delivery",
                           {{"stage", stage}});
  }

  explicit StageTimer(runtime::Metrics::Counter& counter) : counter_(counter) {}
  StageTimer(const StageTimer&) = delete;
  StageTimer& operator=(const StageTimer&) = delete;
  ~StageTimer() { counter_.add(cpu_seconds() - started_); }

 private:
  static double cpu_seconds() {
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
  }

  runtime::Metrics::Counter& counter_;
  const double started_ = cpu_seconds();
};

}  // namespace flexi::pipeline
