// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>

namespace flexi::drivers::postgres {

/// Decides which statements of one connection are prepared: those that are repeated within a short period.
/// Each period begins without any, because a plan that was made for a small table would outlive its growth.
class StatementCache {
 public:
  struct Entry {
    unsigned uses = 0;
    std::string name{};  ///< empty: it is not prepared

    bool is_frequent() const { return uses >= kFrequentUses; }
  };

  /// @return whether a period has ended whose statements the server must deallocate
  bool expire() {
    const auto now = std::chrono::steady_clock::now();
    if (now < period_end_ && entries_.size() < kMaxEntries) return false;
    period_end_ = now + kPeriod;
    entries_.clear();
    return std::exchange(names_at_start_, names_) != names_;
  }

  Entry& use(const std::string& sql) {
    auto& entry = entries_[sql];
    ++entry.uses;
    return entry;
  }

  std::string new_name() { return "s" + std::to_string(++names_); }

 private:
  static constexpr unsigned kFrequentUses = 4;
  static constexpr std::size_t kMaxEntries = 128;
  static constexpr std::chrono::seconds kPeriod{2};

  std::unordered_map<std::string, Entry> entries_;
  std::chrono::steady_clock::time_point period_end_{};
  std::uint64_t names_ = 0, names_at_start_ = 0;
};

}  // namespace flexi::drivers::postgres
