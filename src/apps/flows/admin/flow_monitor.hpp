// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "pipeline/status.hpp"
#include "runtime/telemetry/metrics.hpp"
#include "services/access/refusals.hpp"

namespace flexi::apps {

/// Samples the flows' status, for their rates, metrics and recent history. It keeps nothing across a restart.
/// Lifetime/threads: any thread
class FlowMonitor {
 public:
  static constexpr std::chrono::seconds kInterval{1};
  static constexpr std::size_t kRateSamples = 10, kHistoryMinutes = 360;

  FlowMonitor(std::function<pipeline::Status()> status, runtime::Metrics& metrics,
              const services::access::Refusals& refusals)
      : status_(std::move(status)), metrics_(metrics), refusals_(refusals) {}

  /// Called every kInterval.
  void sample();
  /// The answers of GET /flows and GET /flows/history (schemas/openapi.yaml).
  std::string overview_json() const;
  std::string history_json(const std::string& action) const;

 private:
  /// The recent values of a counter, which may restart at zero.
  class Rate {
   public:
    /// @return the increase since the last value
    std::int64_t add(core::Timestamp at, std::int64_t value);
    double per_second() const;

   private:
    std::deque<std::pair<core::Timestamp, std::int64_t>> increases_;
    std::int64_t last_ = 0;
  };
  struct Counters {
    Rate accepted, finished, finished_here, dead;
    std::vector<runtime::Metrics::Gauge> gauges;
    core::Timestamp seen_at{};
  };
  struct Minute {
    core::Timestamp at;
    std::int64_t accepted = 0, delivered = 0, dead_lettered = 0, backlog = 0;
  };
  void sample_source(const pipeline::SourceStatus& row, core::Timestamp now);
  void sample_quota(const pipeline::QuotaStatus& row, core::Timestamp now);
  /// @param second the action's figures for this sample
  void sample_destination(const pipeline::DestinationStatus& row, Minute& second);
  static double rate_of(const std::map<std::string, Counters>& all, const std::string& label, Rate Counters::* rate);

  const std::function<pipeline::Status()> status_;
  runtime::Metrics& metrics_;
  const services::access::Refusals& refusals_;
  mutable std::mutex mutex_;
  std::map<std::string, Counters> sources_, destinations_;  ///< by label
  std::map<std::string, Counters> quotas_;                  ///< by action
  std::map<std::string, std::deque<Minute>> history_;       ///< by action
};

}  // namespace flexi::apps
