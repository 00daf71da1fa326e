// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "pipeline/delivery/rejection_streaks.hpp"
#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// The counters that flows share with the embedded request queue.
struct FlowMetrics {
  explicit FlowMetrics(runtime::Metrics& metrics);
  /// Counts what a writer or sender has committed, and logs its dead letters.
  void count(const core::Transaction& transaction, const Flow& flow);

  runtime::Metrics::Counter published, duplicates, delivered, retried, dead_lettered, expired, refused;
  RejectionStreaks rejections;
};

runtime::Metrics::Counter filtered_counter(const Flow& flow);
runtime::Metrics::Histogram delivery_histogram(const Flow& flow, const std::string& destination);

}  // namespace flexi::pipeline
