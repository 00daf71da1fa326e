// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/prefetch_queue.hpp"

#include <utility>

namespace flexi::connectors::mysql {

void PrefetchQueue::push(std::string keys) {
  const std::lock_guard lock(mutex_);
  later_.push_back({.position = pushed_++, .keys = std::move(keys)});
  move_window();
}

void PrefetchQueue::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  changed_.notify_all();
}

void PrefetchQueue::advance() {
  const std::lock_guard lock(mutex_);
  ++reading_;
  move_window();
}

std::optional<std::string> PrefetchQueue::pop(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, stop, [this] { return !due_.empty() || (is_closed_ && later_.empty()); });
  if (stop.stop_requested() || due_.empty()) return std::nullopt;
  auto keys = std::move(due_.back().keys);
  due_.pop_back();
  return keys;
}

void PrefetchQueue::move_window() {
  while (!later_.empty() && later_.front().position <= reading_ + window_) {
    due_.push_back(std::move(later_.front()));
    later_.pop_front();
    changed_.notify_all();
  }
  while (!due_.empty() && due_.front().position <= reading_) due_.pop_front();
}

}  // namespace flexi::connectors::mysql
