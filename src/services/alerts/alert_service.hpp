// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/handler.hpp"
#include "runtime/async/task_scope.hpp"
#include "services/alerts/alert_board.hpp"
#include "services/alerts/progress_watch.hpp"

namespace flexi::services::alerts {

/// One who is told. Alerts go to him straight, not by a queue: that may be what they tell of.
struct Recipient {
  std::string name;  ///< his address without what is secret in it
  std::function<core::Request(const Alert& alert)> request;
  std::reference_wrapper<core::Handler> handler;
};

struct AlertPorts {
  core::Handler& system;       ///< answers system.get
  core::DeadLetters* letters;  ///< null: there is no queue
  std::function<Fill()> fill;
  std::vector<Recipient> recipients{};
  runtime::LogSink& log;
};

/// Looks at the system every few seconds, and tells people what is wrong, once, and when it is over. Answers
/// "system.alerts" ({"after"?: number}: the last ones) and "system.alerts.try" (tells everybody something harmless, and
/// who got it); all else goes on.
/// Lifetime/threads: handle() from any thread; start() once, stop() before it is destroyed
class AlertService final : public core::Handler {
 public:
  AlertService(AlertOptions options, std::string host, core::Handler& inner, boost::asio::any_io_executor executor,
               runtime::LogSink& log);
  ~AlertService() override;

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  void start(AlertPorts ports);
  core::awaitable<void> stop();

 private:
  class Postbox;
  core::awaitable<void> watch();
  core::awaitable<void> look();
  core::awaitable<std::vector<Condition>> new_letters();
  void tell(const std::vector<Alert>& alerts);
  core::awaitable<core::Result<core::Reply>> answer(core::Request request, core::CallContext context);

  const AlertOptions options_;
  const std::string host_;
  core::Handler& inner_;
  std::unique_ptr<AlertPorts> ports_;
  runtime::TaskScope scope_;
  boost::asio::steady_timer tick_;
  AlertBoard board_;
  ProgressWatch progress_;
  std::vector<std::unique_ptr<Postbox>> postboxes_;
  core::Timestamp newest_loss_;
  core::Timestamp seen_;  ///< letters that died until then have been looked at
  bool stopping_ = false;
};

}  // namespace flexi::services::alerts
