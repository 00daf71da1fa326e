// SPDX-License-Identifier: Apache-2.0
// Private to source_runner.cpp.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/direct_delivery.hpp"
#include "connectors/intent_log.hpp"
#include "core/positions.hpp"
#include "runtime/async/task_scope.hpp"

namespace flexi::connectors {

/// What a source gave, on its way.
struct SourceMessage {
  core::MessageId id;
  core::Json payload;
  std::string position;
  core::Timestamp at;
  bool comes_again = false;  ///< under the same id, until it is taken
  bool delivered = false;    ///< its destination has it
  bool taken = false;        ///< that is on the disk, or the queue has it
};
struct SourceBatch {
  std::vector<SourceMessage> messages;
  std::unique_ptr<DirectDelivery> way{};  ///< null: they go into the queue
};

/// When a source's messages go directly, and what is written of it.
/// Lifetime/threads: on the executor of `scope`, whose owner ends it
class DirectPath {
 public:
  struct Parts {
    std::function<std::unique_ptr<DirectDelivery>()> way;  ///< SourceRunner::Parts::direct
    core::Positions& positions;
    std::string key;  ///< of the source's position
    std::string hop;
    runtime::TaskScope& scope;  ///< for one call for each message
  };
  explicit DirectPath(Parts parts) : parts_(std::move(parts)), timer_(parts_.scope.executor()), intents_(parts_.positions, parts_.key) {}

  /// Before anything else: how the last run ended.
  core::awaitable<core::Result<void>> load() { return intents_.load(); }
  /// Gives the batch its way, if it may go directly, and writes that it will.
  core::awaitable<void> prepare(SourceBatch& batch);
  /// @return whether the destination has them all
  core::awaitable<bool> deliver(SourceBatch& batch);
  /// What is delivered is taken, once this is written.
  core::awaitable<void> note(SourceBatch& batch);
  /// All of it is taken, as is all before it.
  void close(const SourceBatch& batch);
  core::awaitable<void> end();
  /// Nothing is waited for any more.
  void hurry();

 private:
  core::awaitable<bool> queue_is_empty(DirectDelivery& way, const std::vector<SourceMessage>& messages, DirectDelivery::Look& look);
  core::awaitable<void> deliver_one(DirectDelivery& way, SourceMessage& message);

  Parts parts_;
  boost::asio::steady_timer timer_;
  IntentLog intents_;
  bool hurried_ = false;
  std::chrono::steady_clock::time_point impatient_until_{};
};

}  // namespace flexi::connectors
