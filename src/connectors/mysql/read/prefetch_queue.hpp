// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

namespace flexi::connectors::mysql {

/// Hands out batches of keys shortly before a reader needs their rows.
/// Lifetime/threads: any threads
class PrefetchQueue {
 public:
  /// @param window how many batches it may be ahead of the reader's
  explicit PrefetchQueue(std::size_t window) : window_(window) {}

  /// In the reader's order.
  void push(std::string keys);
  /// No batch follows.
  void close();
  /// The reader has finished another batch.
  void advance();
  /// Waits for a batch within the window, and takes the farthest. The reader fetches the others itself, which is faster
  /// than waiting for each page of a batch that is still being fetched.
  /// @return none at the end, or after a request to stop
  std::optional<std::string> pop(const std::stop_token& stop);

 private:
  struct Batch {
    std::size_t position = 0;
    std::string keys;
  };

  void move_window();

  const std::size_t window_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<Batch> due_, later_;  ///< within the window, and after it
  std::size_t pushed_ = 0;
  std::size_t reading_ = 0;  ///< the position of the reader's batch
  bool is_closed_ = false;
};

}  // namespace flexi::connectors::mysql
