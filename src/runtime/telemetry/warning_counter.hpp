// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string>

namespace flexi::runtime {

/// Lets a warning repeat without flooding the log: its first 16 occurrences are reported, and then the 32nd, the 64th
/// and so on.
class WarningCounter {
 public:
  /// Counts an occurrence. @return text for its warning, such as " (3 times now)", and empty for the first; none: it is
  /// not reported
  std::optional<std::string> count() {
    if (++count_ > kAlwaysReported && !std::has_single_bit(count_)) return std::nullopt;
    return count_ == 1 ? "" : " (" + std::to_string(count_) + " times now)";
  }

 private:
  static constexpr std::uint64_t kAlwaysReported = 16;
  std::uint64_t count_ = 0;
};

}  // namespace flexi::runtime
