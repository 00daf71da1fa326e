// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace flexi::pipeline {

/// The ranges that cover the positions in a batch. Partitions have random bases, so grouping by the leading bits gives
/// one range for each.
class Spans {
 public:
  struct Span {
    std::uint64_t low, high;
  };

  void add(std::uint64_t position) {
    const auto is_near = [position](const Span& span) { return (span.low ^ position) >> kGroupBits == 0; };
    if (spans_.empty() || !is_near(spans_[last_])) {
      const auto place = std::partition_point(spans_.begin(), spans_.end(), [=](auto& span) {
        return span.low >> kGroupBits < position >> kGroupBits;
      });
      last_ = static_cast<std::size_t>(place - spans_.begin());
      if (place == spans_.end() || !is_near(*place)) spans_.insert(place, {position, position});
    }
    auto& span = spans_[last_];
    span.low = std::min(span.low, position);
    span.high = std::max(span.high, position);
  }

  const std::vector<Span>& all() const { return spans_; }

 private:
  static constexpr int kGroupBits = 44;
  std::vector<Span> spans_;  ///< in ascending order
  std::size_t last_ = 0;
};

}  // namespace flexi::pipeline
