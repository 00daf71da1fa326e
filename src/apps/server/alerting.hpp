// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <vector>

#include "apps/flows/endpoints.hpp"
#include "apps/server/process.hpp"
#include "apps/server/queueing.hpp"
#include "apps/server/stop_time.hpp"
#include "services/alerts/alert_service.hpp"

namespace flexi::apps {

/// Tells people what is wrong with this process and what it depends on: `[alerts]`.
/// Lifetime/threads: made and stopped by one thread; handler() from any
class Alerting {
 public:
  /// @param system answers system.get
  Alerting(const Settings& settings, core::Handler& system, Process& process);
  /// Answers what is asked about alerts, and hands on all else.
  core::Handler& handler() { return service_; }
  /// @param mail takes mails; null: no mail service is reached from here
  core::Result<void> open(const ConnectForeign& connect, core::Handler* mail, core::DeadLetters* letters);
  core::awaitable<void> stop(const StopTime& time);

 private:
  const Settings& settings_;
  Process& process_;
  core::Handler& system_;
  const std::string host_;
  services::alerts::AlertService service_;
  std::vector<std::unique_ptr<core::Client>> clients_;
  bool started_ = false;
};

}  // namespace flexi::apps
