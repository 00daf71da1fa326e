// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>

namespace flexi::runtime::policies {

/// Exponential back-off with jitter.
struct Backoff {
  std::chrono::milliseconds first{100}, longest{10'000};
  double factor = 2;
  double jitter = 0;  ///< a delay varies by this fraction of itself, in both directions

  /// @param failures in a row, at least 1
  /// @param random   uniform in [0, 1]
  std::chrono::milliseconds delay(std::int64_t failures, double random = 0.5) const {
    if (first.count() <= 0) return {};  // zero times an overflowed growth is not a number
    const double grown = static_cast<double>(first.count()) * std::pow(factor, static_cast<double>(failures - 1));
    const double capped = std::min(grown, static_cast<double>(longest.count()));
    return std::chrono::milliseconds(std::llround(capped * (1 + jitter * (2 * random - 1))));
  }
};

}  // namespace flexi::runtime::policies
