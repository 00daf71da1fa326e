// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/transport.hpp"
#include "services/broker/destination_options.hpp"

namespace flexi::apps {

/// An access token by OAuth 2 client credentials. One request fetches it for all callers. Source: RFC 6749 section 4.4
/// Lifetime/threads: any thread
class OAuthToken {
 public:
  /// @param server a webhook client of the token endpoint; null if only refresh_with() is used
  OAuthToken(std::unique_ptr<core::Client> server, const services::broker::OAuthOptions& options);

  /// Fetches a token unless there is one that is not about to expire.
  /// @return unavailable, which is no fault of any message
  core::awaitable<core::Result<void>> refresh(core::CallContext context);
  /// The same for a single caller that may block.
  /// @param post sends this form to the token endpoint
  core::Result<void> refresh_with(const std::function<core::Result<core::Reply>(const std::string& form)>& post);
  /// The latest, even if it was discarded.
  std::string value() const;
  /// Makes the next refresh() fetch another, unless that has happened since.
  void discard(const std::string& refused);
  core::awaitable<void> stop(core::StopOptions options) { return server_->stop(options); }

 private:
  using Clock = std::chrono::steady_clock;
  enum class Turn { ready, wait, fetch };
  core::Result<Turn> take_turn();
  core::Result<void> adopt(const core::Result<core::Reply>& reply);

  const std::unique_ptr<core::Client> server_;
  const std::string form_;

  mutable std::mutex mutex_;
  std::string token_;
  std::optional<core::Error> failure_;
  Clock::time_point valid_until_{};  ///< of the token, or of the failure
  Clock::time_point fetching_until_{};
};

}  // namespace flexi::apps
