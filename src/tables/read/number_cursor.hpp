// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which numbers an integer cursor has read.
//
// Invariant: every committed row whose number is at most last() and in no gap has been read, or precedes `begin`. Rows
//   commit in another order than they draw their numbers, so a skipped number opens a gap. The gap stays open until the
//   database can tell that no transaction will fill it.
// Format, within a connector's checkpoint: "LAST" and "[ FROM TO]…", in decimal.

#include <algorithm>
#include <cstdint>
#include <istream>
#include <limits>
#include <map>
#include <ostream>

#include "tables/read/cursor_begin.hpp"

namespace flexi::tables {

/// @tparam Evidence by which a database decides when to close a gap. It is not stored
template <class Evidence>
class NumberCursor {
 public:
  static constexpr std::int64_t kBeforeAll = std::numeric_limits<std::int64_t>::min();
  struct Gap {
    std::int64_t from = 0;
    Evidence evidence{};
  };
  using Gaps = std::map<std::int64_t, Gap>;  ///< by their highest number

  bool has_rows() const { return last_ != kBeforeAll; }
  std::int64_t last() const { return last_; }
  /// New rows have higher numbers than this.
  std::int64_t after() const { return has_rows() ? last_ : before_first_; }
  const Gaps& gaps() const { return gaps_; }
  Gaps& gaps() { return gaps_; }

  /// Lower numbers are left out, unless a row has been read already. It is not stored.
  void begin_at(const CursorBegin& begin) {
    if (begin.kind == CursorBegin::Kind::number) before_first_ = std::max(begin.number, kBeforeAll + 1) - 1;
  }

  /// Counts this number and all lower ones as read.
  void skip_to(std::int64_t number) {
    last_ = number;
    gaps_.clear();
  }

  /// @return false: it was read before
  bool take(std::int64_t number) {
    if (const auto previous = after(); number > previous) {
      if (number - 1 > previous) gaps_[number - 1] = {.from = previous + 1};
      last_ = number;
      return true;
    }
    const auto found = gaps_.lower_bound(number);
    if (found == gaps_.end() || found->second.from > number) return false;
    if (found->second.from < number) gaps_[number - 1] = found->second;
    if (found->first == number) gaps_.erase(found);
    else found->second.from = number + 1;
    return true;
  }

  /// The numbers above this one are being reused, so all of them are new, even those below `begin`.
  void rewind(std::int64_t number) {
    last_ = number;
    before_first_ = kBeforeAll;
    const auto above = gaps_.upper_bound(number);
    if (above != gaps_.end() && above->second.from <= number) gaps_[number] = above->second;
    gaps_.erase(above, gaps_.end());
  }

  void write_gaps(std::ostream& out) const {
    for (const auto& [to, gap] : gaps_) out << ' ' << gap.from << ' ' << to;
  }
  /// Reads until `in` fails.
  void read_gaps(std::istream& in) {
    for (std::int64_t from = 0, to = 0; in >> from >> to;) gaps_[to] = {.from = from};
  }

 private:
  std::int64_t last_ = kBeforeAll, before_first_ = kBeforeAll;
  Gaps gaps_;
};

}  // namespace flexi::tables
