// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "apps/config/role.hpp"
#include "apps/server/actions.hpp"
#include "apps/server/process.hpp"
#include "apps/server/queueing.hpp"
#include "apps/server/service_view.hpp"
#include "apps/server/storage.hpp"
#include "pipeline/status.hpp"
#include "runtime/async/task_scope.hpp"
#include "services/broker/way_board.hpp"
#include "services/system/system_service.hpp"

namespace flexi::apps {

/// What `GET /system` shows of this process, put together from its parts.
/// Lifetime/threads: outlives the broker; start() once everything is made, stop() before it is destroyed
class SystemView {
 public:
  SystemView(const Settings& settings, const RoleTraits& role, Process& process, Storage& storage);

  /// Given to the broker, which tells it of its ways.
  services::broker::WayBoard& board() { return board_; }
  /// Answers system.get.
  core::Handler& handler() { return service_; }
  /// An address that this process listens on.
  void listens(core::Via via, std::string endpoint);
  /// The queue of this process, once it is open.
  void shows(Queueing& queueing) { queueing_ = &queueing; }
  /// Where messages of others come from.
  void shows(const Actions& actions) { actions_ = &actions; }
  /// What the services say of themselves.
  ServiceView& services() { return services_; }
  /// Takes a sample of all figures every second.
  void start();
  core::awaitable<void> stop();

 private:
  std::vector<services::system::SystemPart> parts();
  core::awaitable<void> sample();
  std::string listening_json() const;
  std::string peers_json() const;
  pipeline::Status flows() const { return actions_ ? actions_->status() : pipeline::Status(); }
  std::string stores_json() const;
  core::awaitable<core::Result<std::string>> queue_json(core::CallContext context);
  core::awaitable<core::Result<std::string>> embedded_json(core::CallContext context);
  core::awaitable<core::Result<std::string>> rabbitmq_json(core::CallContext context);
  std::map<std::string, std::int64_t> overdue_in_rabbitmq(const std::vector<queues::rabbitmq::QueueDepth>& queues) const;

  const Settings& settings_;
  Process& process_;
  Storage& storage_;
  Queueing* queueing_ = nullptr;
  const Actions* actions_ = nullptr;
  ServiceView services_;
  services::broker::WayBoard board_;
  services::system::SystemService service_;
  runtime::TaskScope scope_;
  boost::asio::steady_timer tick_;
  bool stopping_ = false;
  mutable std::mutex mutex_;
  std::vector<std::pair<core::Via, std::string>> listening_;
};

}  // namespace flexi::apps
