// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>

#include "core/handler.hpp"
#include "runtime/async/task_scope.hpp"
#include "services/lab/lane.hpp"

namespace flexi::services::lab {

struct LabPorts {
  /// The broker behind its limits, made before the first race. Takes the messages, and "logs.count" says what is stored of them.
  std::function<core::Handler&()> broker;
  PayloadCheck check;                    ///< for the messages, before any is sent
  boost::asio::any_io_executor executor; ///< where a race runs: one thread
  runtime::LogSink& log;
  runtime::policies::Now now = runtime::policies::steady_now;
  std::function<core::awaitable<void>(TimePoint)> wait_until{};  ///< returns early where its caller is cancelled; none: a real one
};

/// Races the transports: sends log entries by each of them at the same time, and tells a reader how they do. The messages are
/// real ones and pass the broker as anybody's.
/// Lifetime/threads: any thread; stop() before it is destroyed, and before the broker stops
class LabService final : public core::Handler {
 public:
  LabService(LabOptions options, LabPorts ports);

  /// Answers "lab.run" (core::actions::kLabRun) with events. Who stops reading them ends the race.
  /// @return invalid_argument that names the field; permission_denied where the lab is switched off; overloaded while a race runs
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// Ends a race that runs, and lets none begin.
  core::awaitable<void> stop();

 private:
  struct Race;
  class Reader;
  /// @return false: the process is stopping
  core::awaitable<bool> begin(std::shared_ptr<Race> race);
  core::awaitable<void> run(std::shared_ptr<Race> race);
  core::awaitable<void> send(std::shared_ptr<Race> race, Lane* lane);
  core::awaitable<core::Result<core::Reply>> send_one(const Race& race, const Lane& lane);
  core::awaitable<core::Result<core::Reply>> ask(core::Request request, core::CallContext context);
  core::awaitable<std::optional<std::int64_t>> count(const Race& race, const Lane& lane, std::chrono::milliseconds time);
  core::awaitable<void> count_copies(Race& race);
  core::awaitable<void> pause(TimePoint until);
  void tell(Race& race, TimePoint& last);

  const LabOptions options_;
  const LabPorts ports_;
  std::atomic<bool> running_{false};
  bool stopping_ = false;  ///< on the executor
  runtime::TaskScope scope_;
};

}  // namespace flexi::services::lab
