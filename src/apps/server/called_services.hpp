// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/server/all_transports.hpp"
#include "apps/server/custom_actions.hpp"
#include "core/diagnostics.hpp"

namespace flexi::apps {

/// The services that `call` reaches in a command, where no server holds their clients.
/// Lifetime/threads: any thread; destroyed outside the shards, after its last call
class CalledServices {
 public:
  CalledServices(const Settings& settings, Process& process) : settings_(settings), process_(process) {}
  ~CalledServices() {
    if (services_) process_.shards.run(services_->stop(StopTime({})));
  }

  core::Result<void> open(AllTransports& transports) {
    const auto connect = [&transports](const std::string& endpoint) { return transports.connect_foreign(endpoint); };
    FLEXI_TRY(services_, CustomServices::open(settings_.actions, connect,
                                              {.circuit = settings_.broker.circuit,
                                               .answers = no_answers_,
                                               .diagnostics = core::Diagnostics(process_.diagnostics)},
                                              process_.metrics));
    return core::ok();
  }

  core::Handler* find(const std::string& action) const { return services_->service_of(action); }

 private:
  const Settings& settings_;
  Process& process_;
  services::broker::AnswerCache no_answers_{services::broker::AnswerCache::Limits{}};
  std::unique_ptr<CustomServices> services_;
};

}  // namespace flexi::apps
