// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/server/stop_time.hpp"
#include "core/diagnostics.hpp"
#include "core/transport.hpp"
#include "runtime/policies/fallback.hpp"
#include "services/broker/answer_cache.hpp"
#include "services/broker/custom_action_options.hpp"
#include "services/broker/make_broker.hpp"
#include "runtime/telemetry/log_sink.hpp"

namespace flexi::apps {

/// The services of the user's own: what `[actions.<name>]` leads to.
/// Lifetime/threads: any thread; outlives the broker and the listener that it is given to; stop() before it is destroyed
class CustomServices {
 public:
  using Connect = std::function<core::Result<std::unique_ptr<core::Client>>(std::string endpoint)>;
  struct Policy {
    runtime::policies::CircuitOptions circuit{};
    services::broker::AnswerCache& answers;  ///< outlives a reload
    bool counts_attempts = false;            ///< the queue's `max_attempts` is set explicitly
    core::Diagnostics diagnostics{};
  };
  /// @param connect makes the client of a target
  /// @return the first client that can't be made, by its action's name
  static core::Result<std::unique_ptr<CustomServices>> open(const services::broker::CustomActions& actions, const Connect& connect,
                                                            const Policy& policy, runtime::Metrics& metrics);

  /// What the broker may do with each action: straight to its service, or by the queue.
  /// @param queue the queue's publisher; none: the actions that need it can't be called
  std::vector<services::broker::BrokerAction> broker_actions(const std::optional<services::broker::BrokerWay>& queue) const;
  /// Where the listener takes a message of this action; null: it is none of these, or a consumer of the user's own takes it.
  core::Handler* service_of(std::string_view action) const;
  /// The services that are down behind a proxy, as a JSON array of {"action","because"}.
  std::string outages_json() const;
  core::awaitable<void> stop(const StopTime& time);

 private:
  struct Service;
  explicit CustomServices(services::broker::AnswerCache& answers);

 public:
  ~CustomServices();

 private:
  services::broker::AnswerCache& answers_;
  std::vector<std::unique_ptr<Service>> services_;
};

}  // namespace flexi::apps
