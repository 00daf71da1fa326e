// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "runtime/telemetry/log_sink.hpp"
#include "runtime/telemetry/metrics.hpp"
#include "runtime/text/json.hpp"

namespace flexi::services::access {

/// Counts and logs the refused calls and webhooks of each action since this process started.
/// Lifetime/threads: any thread; the log and the metrics outlive it
class Refusals {
 public:
  /// Stands for all names that are not configured, so that callers cannot create labels.
  static constexpr std::string_view kOther = "(other)";
  static constexpr std::chrono::minutes kLogInterval{1}, kRecent{10};

  Refusals(runtime::LogSink& log, runtime::Metrics& metrics);

  /// @param action a configured one, or kOther
  void add(std::string_view action, const core::Error& error);
  /// Warns, at most once in kLogInterval, that another machine has logged in with the example password.
  void warn_of_example_login(std::string_view client);
  /// Writes "refused", and after the first refusal also "refusing" (within kRecent), "last_refusal" and
  /// "last_refusal_at".
  void write_fields(runtime::JsonWriter& json, std::string_view action) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Entry {
    runtime::Metrics::Counter count;
    std::string reason{};
    core::Timestamp at{};
    Clock::time_point next_log{};
  };
  Entry& entry_of(std::string_view action);
  static bool take_turn(Clock::time_point& next_log);

  runtime::LogSink& log_;
  runtime::Metrics& metrics_;
  mutable std::mutex mutex_;
  std::map<std::string, Entry, std::less<>> entries_;
  Clock::time_point next_example_log_{};
};

}  // namespace flexi::services::access
