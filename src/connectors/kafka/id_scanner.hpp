// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "connectors/kafka/consumer.hpp"

namespace flexi::connectors::kafka {

/// Raises the start offsets so that at most `budget` records lie before `ends`. Short partitions leave their share to
/// the long ones.
Offsets limit_to_newest(Offsets starts, const Offsets& ends, std::int64_t budget);

/// Reads the id headers in a range of a topic, because Kafka cannot be asked whether it has a record.
/// Lifetime/threads: one thread
class IdScanner {
 public:
  /// @param address the producer's; if that is transactional, aborted records are not found
  explicit IdScanner(const Address& address);

  /// @param starts only partitions with something to read
  core::Result<void> open(const Offsets& starts, const Offsets& ends);
  /// A login that may only write finds nothing.
  /// @return whether the range is read; if not, the next call continues
  core::Result<bool> read(const std::function<void(std::string_view id)>& found, Clock::time_point deadline);

 private:
  Consumer consumer_;
  const bool skips_aborted_;
  Offsets ends_;  ///< of the unfinished partitions
};

}  // namespace flexi::connectors::kafka
