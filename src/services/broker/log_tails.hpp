// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <memory>

#include "core/handler.hpp"
#include "runtime/async/event_buffer.hpp"
#include "runtime/async/task_scope.hpp"
#include "services/broker/replica.hpp"

namespace flexi::services::broker {

struct LogTailsOptions {
  std::size_t readers = 48;  ///< at once; one more is `overloaded`. Each holds a connection to every replica
  std::chrono::milliseconds open_timeout{2'000};   ///< for one replica to begin its stream
  std::chrono::milliseconds look_again{1'000};     ///< how often new replicas are looked for, and those that left are tried again
  std::chrono::milliseconds remind_after{15'000};  ///< while a replica is missing, its entries are only in the list: so often the reader is told
  runtime::EventBufferLimits buffer{};             ///< of what waits for one reader
};

/// Answers "logs.tail" with what all replicas of the logger store, as one stream, each entry once. A replica that comes later joins; one
/// that goes leaves, and the others go on. What a replica stored while it was not followed stands in the list only: each time that one has
/// left or joined, and while one is missing, the reader gets {"dropped":null,"because":"…"}, as it gets {"dropped":n} where it was
/// too slow. With the last replica the stream ends, and with its error.
/// Lifetime/threads: any thread; stop() before it is destroyed, once its streams are
class LogTails final : public core::Handler {
 public:
  /// @param replicas  of the logger; outlives this
  /// @param executor  one thread's, on which all replicas are followed
  LogTails(FindReplicas replicas, boost::asio::any_io_executor executor, runtime::LogSink& log, LogTailsOptions options = {});

  /// @return once every replica has answered or failed; the error where all failed; overloaded where too many read already
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;
  core::awaitable<void> stop();

 private:
  struct Tail;
  class Stream;
  core::awaitable<void> lead(std::shared_ptr<Tail> tail);
  core::awaitable<void> follow(std::shared_ptr<Tail> tail, Replica replica);
  core::awaitable<void> look(std::shared_ptr<Tail> tail);

  const FindReplicas replicas_;
  const LogTailsOptions options_;
  runtime::TaskScope scope_;
  std::atomic<std::size_t> readers_{0};
  bool stopping_ = false;  ///< on the executor
};

}  // namespace flexi::services::broker
