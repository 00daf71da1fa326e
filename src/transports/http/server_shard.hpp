// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "runtime/net/listener.hpp"
#include "runtime/telemetry/readiness.hpp"
#include "transports/http/dispatcher.hpp"

namespace flexi::transports::http {

/// What the shards of one server share.
struct ServerShared {
  HttpServerOptions options;
  runtime::LogSink& log;
  Dispatcher dispatcher;
  runtime::Metrics::Counter requests[6];  ///< by the status's first digit
  const runtime::Readiness* readiness = nullptr;
};

/// One shard's connections: their date, their count of answers, and the bytes that they hold.
/// Lifetime/threads: the shard's thread only, but for the constructor
class ServerShard final : public runtime::net::ListenerShard {
 public:
  ServerShard(Place place, std::shared_ptr<ServerShared> shared) : ListenerShard(std::move(place)), shared_(std::move(shared)) {}

  ServerShared& shared() { return *shared_; }
  const std::string& date() const { return date_; }
  void count(int status) { ++counted_[status / 100 % 6]; }
  /// A connection holds `now` bytes of a request where it held `before`.
  /// @return whether that is within the limit of all of them
  bool hold(std::size_t before, std::size_t now) {
    held_bytes_ = held_bytes_ - before + now;
    return held_bytes_ <= static_cast<std::size_t>(shared_->options.max_buffered_bytes);
  }

 private:
  boost::asio::awaitable<void> serve(runtime::net::Stream stream, boost::asio::cancellation_signal& signal) override;
  void tick() override;
  std::string refusal(Refusal why) override;

  const std::shared_ptr<ServerShared> shared_;
  std::string date_;
  std::time_t date_second_ = 0;
  std::size_t held_bytes_ = 0;  ///< of request bodies that come, or whose requests are handled
  std::uint64_t counted_[6] = {};
};

}  // namespace flexi::transports::http
