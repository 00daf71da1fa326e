// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <unordered_set>

#include "connectors/kafka/cluster.hpp"
#include "core/request.hpp"

namespace flexi::connectors::kafka {

/// The end of a topic, read for the ids of our own messages: Kafka can't be asked whether it has one.
/// Lifetime/threads: one thread
class Written {
 public:
  /// So many are read at most, in all partitions together.
  static constexpr std::int64_t kMostMessages = 500'000;
  using Ids = std::unordered_set<std::string>;

  /// @param since when the oldest of them may have been written
  Written(const Address& address, core::Timestamp since);

  /// Reads on until `until`.
  /// @return whether the end is reached; else the next call goes on
  core::Result<bool> read(std::chrono::steady_clock::time_point until);
  core::Timestamp since() const { return since_; }
  Ids take_ids() { return std::move(ids_); }

 private:
  core::Result<void> begin();

  const Address address_;
  const core::Timestamp since_;
  Cluster cluster_;
  bool begun_ = false;
  std::map<std::int32_t, std::int64_t> ends_;  ///< of the partitions that are not read to their end
  Ids ids_;
};

}  // namespace flexi::connectors::kafka
