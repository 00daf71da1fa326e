// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "core/result.hpp"
#include "runtime/telemetry/log_sink.hpp"

namespace flexi::runtime {

/// What a retention would remove if it ran now.
struct Removal {
  std::uint64_t going = 0;
  std::uint64_t there = 0;  ///< those that go included; not counted further than twice `going`
  bool estimated = false;
  std::set<std::string> owners{};  ///< whose some of them are

  bool is_most() const { return going > there / 2; }
};

struct RetentionGuardOptions {
  std::string what;      ///< "log entries in ./data"
  std::string settings;  ///< that decide what goes: "logs.retention_age"
  /// From the warning to the first removal of more than half: time to stop what was a mistake.
  std::chrono::milliseconds notice{std::chrono::minutes(10)};
};

/// Stands between a retention and what it removes. A first run that would take more than half of what is there looks
/// like a mistake: it is announced, and begins later. What is removed is said, too.
/// Lifetime/threads: one thread at a time; `log` outlives it
class RetentionGuard {
 public:
  using Clock = std::chrono::steady_clock;
  using Now = std::function<Clock::time_point()>;

  RetentionGuard(RetentionGuardOptions options, LogSink& log, Now now = Clock::now);
  /// Says what was removed and not yet said.
  ~RetentionGuard();
  RetentionGuard(const RetentionGuard&) = delete;

  /// Whether to remove anything now. `count` is asked until it has answered once; an error means later.
  bool may_remove(const std::function<core::Result<Removal>()>& count);
  /// So many are gone. Said once a run is over, at most once a minute.
  void removed(std::uint64_t entries, bool run_is_over);

 private:
  void announce(const Removal& removal);
  void say();

  RetentionGuardOptions options_;
  LogSink& log_;
  Now now_;
  std::optional<Clock::time_point> begins_;
  std::uint64_t unsaid_ = 0;
  std::optional<Clock::time_point> said_;
};

}  // namespace flexi::runtime
