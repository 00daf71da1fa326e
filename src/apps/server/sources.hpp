// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "apps/server/storage.hpp"
#include "connectors/source_runner.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// What `from` of the actions names: each source is read by this process, and put into its queue.
/// Lifetime/threads: made and stopped by one thread; stop() before it is destroyed
class Sources {
 public:
  using Runners = std::vector<std::unique_ptr<connectors::SourceRunner>>;
  /// Where the messages of an action go.
  struct Ways {
    std::function<core::Handler*(const std::string& action)> queue_of;  ///< for as long as this lives; null: this process has no queue for it
    std::function<std::unique_ptr<connectors::DirectDelivery>(const std::string& action)> direct_of;  ///< SourceRunner::Parts::direct
  };
  /// @param reader   begins the name by which systems that remember their readers know those of this process
  core::Result<void> open(std::string reader, const services::broker::CustomActions& actions, Ways ways, Storage& storage, const drivers::wire::Process& process);
  void start();
  /// Other actions: sources that stand there as before are not touched, those that are gone stop, and then the new ones start.
  core::awaitable<core::Result<void>> change(services::broker::CustomActions actions, core::StopOptions options);
  core::awaitable<void> stop(core::StopOptions options);
  struct Status : connectors::SourceRunner::Status {
    std::string action, source;
  };
  /// Any thread.
  std::vector<Status> status() const;

 private:
  struct Environment {
    std::string reader;
    Ways ways;
    Storage& storage;
    drivers::wire::Process process;
  };
  /// Of the sources that are not `known` by "action url".
  core::Result<Runners> make(const services::broker::CustomActions& actions, const std::vector<std::string>& known, std::vector<std::string>& wanted);

  std::optional<Environment> environment_;
  std::unique_ptr<core::Positions> positions_;
  mutable std::mutex mutex_;  ///< runners_
  std::vector<std::string> keys_;  ///< "action url" of each runner
  Runners runners_;
};

}  // namespace flexi::apps
