// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <shared_mutex>

#include "apps/flows/adapters/handler_target.hpp"
#include "services/logger/logger_service.hpp"

namespace flexi::apps {

/// How the destinations `log:` and `mail:` reach the logger and the mail service. Until open(), and after stop(), they
/// are unavailable.
/// Lifetime/threads: any thread; outlives those destinations; stop() on the executor's thread
class OwnServices final : public core::Handler {
 public:
  OwnServices(boost::asio::any_io_executor executor, runtime::LogSink& log, std::chrono::milliseconds log_retention);

  /// The age at which log entries are removed. 0: never.
  std::chrono::milliseconds log_retention() const { return log_retention_; }

  /// Each may be null.
  /// @param local the logger, if it runs in this process
  void open(core::Handler* logger, core::Handler* mail, services::logger::LoggerService* local);
  /// Whether store_logs() is available. Otherwise, entries are sent one by one.
  bool stores_log_batches() const { return batch_logger_ != nullptr; }
  /// As LoggerService::store_all().
  std::vector<core::Result<core::Appended>> store_logs(std::span<services::logger::LogCall> calls);
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  /// As RequestTarget::send().
  void send(core::Request request, core::CallContext context, pipeline::RequestTarget::Done done);
  core::awaitable<void> stop();

 private:
  const std::chrono::milliseconds log_retention_;
  std::atomic<core::Handler*> logger_ = nullptr, mail_ = nullptr;
  std::atomic<services::logger::LoggerService*> batch_logger_ = nullptr;
  std::shared_mutex batch_mutex_;  ///< keeps the logger from being closed during a batch
  HandlerTargets targets_;
  std::mutex mutex_;
  std::shared_ptr<pipeline::RequestTarget> target_;
};

}  // namespace flexi::apps
