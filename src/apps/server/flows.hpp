// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/flows/flow_specs.hpp"
#include "apps/server/process.hpp"
#include "pipeline/pipeline.hpp"
#include "runtime/async/blocking_pool.hpp"

namespace flexi::apps {

/// The pipeline of this process, for coroutines. As a Handler it takes callers' messages for actions with `to`.
/// Lifetime/threads: any thread; stop() on shard 0 before it is destroyed
class Flows final : public core::Handler {
 public:
  /// @param shared `journal`, if it is that of a cluster
  static core::Result<std::unique_ptr<Flows>> open(core::Journal& journal, const Settings& settings,
                                                   FlowSpecs::Ports ports, Process& process,
                                                   core::SharedJournal* shared = nullptr);

  pipeline::Pipeline& pipeline() { return *pipeline_; }
  bool lacks_threads() const { return scheduler_->lacks_threads(); }
  /// Of the actions that have sources, destinations or a backlog. Changes nothing.
  core::Result<std::vector<pipeline::FlowSpec>> specs_of(const services::broker::CustomActions& actions);
  /// @return Pipeline::configure()'s notes
  core::awaitable<core::Result<std::vector<std::string>>> configure(std::vector<pipeline::FlowSpec> specs);

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

  core::awaitable<void> stop_sources();
  core::awaitable<void> stop(core::StopOptions options);

 private:
  Flows(core::Journal& journal, const Settings& settings, FlowSpecs::Ports ports, Process& process);

  const char* way_ = "amqp;queue=embedded";
  core::Journal& journal_;
  HandlerTargets targets_;
  FlowSpecs specs_;
  const std::unique_ptr<pipeline::Scheduler> scheduler_ = pipeline::make_thread_scheduler();
  std::unique_ptr<pipeline::Pipeline> pipeline_;
  runtime::BlockingPool pool_{{.name = "the configuration of flows", .threads = 1}};
};

}  // namespace flexi::apps
