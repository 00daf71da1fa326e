// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/own_services.hpp"

#include "runtime/policies/fallback.hpp"

namespace flexi::apps {

OwnServices::OwnServices(boost::asio::any_io_executor executor, runtime::LogSink& log,
                         std::chrono::milliseconds log_retention)
    : log_retention_(log_retention), targets_(std::move(executor), log),
      target_(targets_.for_handler([this] { return this; })) {}

void OwnServices::open(core::Handler* logger, core::Handler* mail, services::logger::LoggerService* local) {
  std::lock_guard lock(batch_mutex_);
  batch_logger_ = local && local->stores_batches() ? local : nullptr;
  logger_ = logger;
  mail_ = mail;
}

std::vector<core::Result<core::Appended>> OwnServices::store_logs(std::span<services::logger::LogCall> calls) {
  std::shared_lock lock(batch_mutex_);
  if (auto* logger = batch_logger_.load()) return logger->store_all(calls);
  return std::vector<core::Result<core::Appended>>(calls.size(), core::unavailable("the process is stopping"));
}

core::awaitable<core::Result<core::Reply>> OwnServices::handle(core::Request request, core::CallContext context) {
  const bool is_log = request.action == core::actions::kLog;
  if (auto* service = is_log ? logger_.load() : mail_.load())
    return service->handle(std::move(request), std::move(context));
  return runtime::policies::refuse(core::unavailable(std::string(is_log ? "the logger" : "the mail service") +
                                                     " is starting, or this process has no address of it"));
}

void OwnServices::send(core::Request request, core::CallContext context, pipeline::RequestTarget::Done done) {
  std::lock_guard lock(mutex_);
  target_ ? target_->send(std::move(request), std::move(context), std::move(done))
          : done(core::unavailable("the process is stopping"));
}

core::awaitable<void> OwnServices::stop() {
  {
    std::lock_guard lock(mutex_);
    target_.reset();
  }
  co_await targets_.stop();
  open(nullptr, nullptr, nullptr);
}

}  // namespace flexi::apps
