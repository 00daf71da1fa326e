// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace flexi::connectors::file {

inline constexpr std::size_t kPrefetchDistance = 16;

/// A set of uniformly distributed numbers, by open addressing: a node-based set would allocate once per record.
class FingerprintSet {
 public:
  bool contains(std::uint64_t number) const { return slots_[find(number)] != 0; }
  void prefetch(std::uint64_t number) const { __builtin_prefetch(&slots_[home(number)]); }

  void insert(std::span<const std::uint64_t> numbers) {
    size_ += numbers.size();
    while (2 * size_ > slots_.size()) {
      const auto old = std::exchange(slots_, std::vector<std::uint64_t>(2 * slots_.size()));
      for (auto number : old)
        if (number != 0) slots_[find(number)] = number;
    }
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      if (i + kPrefetchDistance < numbers.size()) prefetch(numbers[i + kPrefetchDistance]);
      slots_[find(numbers[i])] = numbers[i] | 1;
    }
  }

  void clear() {
    std::fill(slots_.begin(), slots_.end(), 0);
    size_ = 0;
  }

 private:
  std::size_t home(std::uint64_t number) const { return (number >> 1) & (slots_.size() - 1); }
  std::size_t find(std::uint64_t number) const {
    auto slot = home(number);
    while (slots_[slot] != 0 && slots_[slot] != (number | 1)) slot = (slot + 1) & (slots_.size() - 1);
    return slot;
  }

  std::vector<std::uint64_t> slots_ = std::vector<std::uint64_t>(64);  ///< the lowest bit marks a used slot
  std::size_t size_ = 0;
};

}  // namespace flexi::connectors::file
