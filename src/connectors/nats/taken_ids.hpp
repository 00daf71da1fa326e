// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <unordered_set>

#include "connectors/driver_names.hpp"
#include "core/message_id.hpp"
#include "core/request.hpp"
#include "drivers/nats/connection.hpp"

namespace flexi::connectors::nats {

/// The ids of what a stream has taken since a time. It knows them by itself only as long as its window for duplicates is, two minutes by default.
class TakenIds {
 public:
  TakenIds(const Connection& connection, std::string stream, std::string subject, core::Timestamp since)
      : connection_(connection), stream_(std::move(stream)), subject_(std::move(subject)), since_(since) {}

  /// Goes on where the last call stopped.
  /// @return false: time is up, and there is more to read
  core::Result<bool> read(std::chrono::steady_clock::time_point until);
  core::Timestamp since() const { return since_; }
  bool contains(const core::MessageId& id) const { return ids_.contains(id.str()); }

 private:
  core::Result<void> open();

  const Connection& connection_;
  const std::string stream_, subject_;
  const core::Timestamp since_;
  Subscription subscription_;
  std::uint64_t left_ = 0;  ///< messages to read
  std::unordered_set<std::string> ids_;
};

}  // namespace flexi::connectors::nats
