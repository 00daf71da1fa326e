// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <memory>
#include <memory_resource>
#include <span>
#include <string_view>

namespace flexi::expressions {

/// Memory for the values of a few records, which is freed all at once.
/// Lifetime/threads: one thread
class Arena {
 public:
  explicit Arena(std::size_t reused_bytes = 4096)
      : first_(std::make_unique_for_overwrite<char[]>(reused_bytes)), memory_(first_.get(), reused_bytes) {}

  /// The items are not initialised.
  template <class T>
  std::span<T> allocate(std::size_t count) {
    static_assert(std::is_trivially_copyable_v<T>);
    used_ += count * sizeof(T);
    return {static_cast<T*>(memory_.allocate(count * sizeof(T), alignof(T))), count};
  }

  std::string_view keep(std::string_view text) {
    const auto copy = allocate<char>(text.size());
    text.copy(copy.data(), text.size());
    return {copy.data(), copy.size()};
  }

  std::size_t used() const { return used_; }
  void clear() {
    memory_.release();
    used_ = 0;
  }

 private:
  std::unique_ptr<char[]> first_;
  std::pmr::monotonic_buffer_resource memory_;
  std::size_t used_ = 0;
};

}  // namespace flexi::expressions
