// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "connectors/nats/jetstream.hpp"
#include "core/destination.hpp"

namespace flexi::connectors::nats {

/// The ids that a stream has stored for one subject since some point. The server itself remembers them only for its
/// duplicate window. It keeps 64-bit hashes: of the first two million ids, and of those in the current batch.
class IdScan {
 public:
  /// @param last_sequence the end of the stream; later messages are within the duplicate window
  IdScan(ScanStart start, std::uint64_t last_sequence) : start_(start), next_(start), last_sequence_(last_sequence) {}

  bool covers(const ScanStart& start) const;
  /// Finishes the scan and marks the records that it has found as stored. After an error, the next call continues the
  /// scan.
  core::Result<void> mark_stored(Client& client, const std::string& stream, std::span<core::Outgoing> records,
                                 Clock::time_point deadline);

 private:
  core::Result<void> read(Client& client, const std::string& stream, std::span<const core::Outgoing> records,
                          Clock::time_point deadline);

  ScanStart start_, next_;
  std::uint64_t last_sequence_;
  bool complete_ = false;
  std::vector<std::size_t> hashes_;  ///< sorted once complete
};

}  // namespace flexi::connectors::nats
