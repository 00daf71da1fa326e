// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "core/transport.hpp"
#include "services/broker/outage_detector.hpp"

namespace flexi::apps {

/// The client of a service, which sets Error::outage while that service is down behind a proxy.
/// Lifetime/threads: any thread
class OutageClient final : public core::Client {
 public:
  /// @param counts_attempts the configuration limits the attempts explicitly, so an outage is only reported
  OutageClient(std::unique_ptr<core::Client> client, bool counts_attempts)
      : client_(std::move(client)), counts_attempts_(counts_attempts) {}

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    auto result = co_await client_->handle(std::move(request), std::move(context));
    if (detector_.observe(result, std::chrono::steady_clock::now()) && !counts_attempts_) result.error().outage = true;
    co_return result;
  }
  core::awaitable<void> stop(core::StopOptions options) override { return client_->stop(options); }
  std::string failure() const { return detector_.failure(std::chrono::steady_clock::now()); }

 private:
  const std::unique_ptr<core::Client> client_;
  const bool counts_attempts_;
  services::broker::OutageDetector detector_;
};

}  // namespace flexi::apps
