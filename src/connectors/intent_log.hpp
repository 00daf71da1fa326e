// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/positions.hpp"

namespace flexi::connectors {

/// Which messages of a source are about to go to their destination without the queue, written before they go. One that comes again after a crash
/// keeps the time at which it first came: by that time a destination tells whether, and how far back, it must look for what it has already.
/// Lifetime/threads: one thread, one write at a time
class IntentLog {
 public:
  /// Of earlier runs, each of which leaves two at most.
  static constexpr std::size_t kBatchesKept = 32;

  /// @param key of the source's position, beside which this is kept
  IntentLog(core::Positions& positions, const std::string& key);

  /// Before anything else: what earlier runs left open.
  core::awaitable<core::Result<void>> load();
  /// @return none: no earlier run left it open
  std::optional<core::Timestamp> in_doubt_since(const core::MessageId& id) const;

  /// Opens a batch, which is on the disk when this returns ok.
  core::awaitable<core::Result<void>> open(std::vector<core::MessageId> ids, core::Timestamp at);
  /// The queue knows all of the oldest open batch. Written with the next open(), or by flush().
  void close_oldest();
  core::awaitable<core::Result<void>> flush();

 private:
  core::Positions& positions_;
  const std::string open_key_, in_doubt_key_;
  std::deque<std::string> open_;  ///< a line for each batch: microseconds since 1970, then its ids, with blanks between
  bool changed_ = false;          ///< since it was written
  std::unordered_map<std::string, core::Timestamp> in_doubt_;
};

}  // namespace flexi::connectors
