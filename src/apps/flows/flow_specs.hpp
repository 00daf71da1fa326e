// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "apps/flows/adapters/handler_target.hpp"
#include "apps/flows/adapters/job_destination.hpp"
#include "apps/flows/mirrors/mirror_steps.hpp"
#include "connectors/connector.hpp"
#include "core/diagnostics.hpp"
#include "pipeline/spec.hpp"
#include "queues/embedded/queue_options.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

class OwnServices;

/// Makes the client of a webhook or service in an action's `to`: AllTransports::connect_destination.
using ConnectDestination =
    std::function<core::Result<std::unique_ptr<core::Client>>(const std::string& endpoint,
                                                              const services::broker::DestinationOptions& options)>;

pipeline::Limits flow_limits(const queues::embedded::QueueOptions& queue);

/// Sets its `shape` and `target`.
core::Result<void> compile_expressions(pipeline::DestinationSpec& spec, const std::string& url,
                                       const services::broker::DestinationOptions& options,
                                       const core::Diagnostics& diagnostics,
                                       const std::optional<expressions::MirrorPolicy>& mirror);

/// Translates configured actions into the pipeline's terms. A destination whose settings are unchanged keeps its
/// connection.
/// Lifetime/threads: one thread at a time
class FlowSpecs {
 public:
  struct Ports {
    std::string reader;  ///< the prefix of consumer group names
    ConnectDestination connect;
    std::function<core::Handler*(const std::string& action)> service_of{};  ///< of a `url` action
    /// Makes the publisher of one queue, where RabbitMQ is the buffer. Null: the journal is.
    std::function<std::unique_ptr<core::Destination>(const std::string& label)> queue{};
    core::Diagnostics diagnostics{};
    bool pauses_when_gone = true;  ///< RequestPolicy::pauses_when_gone
    /// This machine, where the journal is shared; `queue` then serves only actions with a consumer of their own.
    std::string host{};
    OwnServices* services = nullptr;
    std::string origin_host{};  ///< this machine, for origin()
    RunJob run_job{};           ///< null: this is a copy, which has no schedule
    std::function<void(std::string_view, std::string_view)> on_dead_letter{};  ///< as in pipeline::Environment
  };
  FlowSpecs(Ports ports, queues::embedded::QueueOptions defaults, HandlerTargets& targets)
      : ports_(std::move(ports)), defaults_(defaults), targets_(targets) {}

  /// @param journal tells how an existing mirror began
  core::Result<pipeline::FlowSpec> make(const std::string& action, const services::broker::CustomActions& actions,
                                        core::Journal& journal);

 private:
  struct Opened {
    std::weak_ptr<core::Destination> ordered;
    std::weak_ptr<pipeline::RequestTarget> requests;
  };
  /// @param entry without a URL: the action's service
  core::Result<pipeline::DestinationSpec>
  make_destination(const std::string& action, core::EndpointIdentity identity, const runtime::NamedAddress& entry,
                   const services::broker::CustomActionOptions& inherited, const MirrorSteps& mirror);
  core::Result<pipeline::DestinationSpec> make_steps(const std::string& action,
                                                     const services::broker::CustomActionOptions& options,
                                                     const MirrorSteps& mirror);
  /// A flow from the action's schedule to its runs.
  core::Result<pipeline::FlowSpec> make_job(const std::string& action, const services::broker::CustomActions& actions);
  /// @param to_queue its messages are published to RabbitMQ
  core::Result<void> open(pipeline::DestinationSpec& spec, const runtime::NamedAddress& entry,
                          const services::broker::DestinationOptions& options, bool to_queue);

  bool writes_through() const { return ports_.queue && ports_.host.empty(); }
  /// In a cluster, binds the identity to this host if its connector requires that.
  core::Result<connectors::Connector::Placement> place(core::EndpointIdentity& identity, const std::string& url) const;

  const Ports ports_;
  const queues::embedded::QueueOptions defaults_;
  HandlerTargets& targets_;
  std::map<std::string, Opened> opened_;  ///< by all settings that they depend on
};

}  // namespace flexi::apps
