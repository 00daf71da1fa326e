// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace flexi::connectors::postgres {

/// Which rows of a table were read, by a number that each new one has more of. They are committed in another order than they got their numbers, so one that is
/// missing may still come, as long as somebody writes who was writing when it was missed.
class Progress {
 public:
  using Writers = std::set<std::string>;  ///< virtual transactions that hold a lock on the table
  struct Gap {
    std::int64_t from = 0, to = 0;  ///< both of it
    std::optional<Writers> writers{};  ///< since it was missed; none: nobody has asked yet
  };

  /// What was counted: another table of the name, or one whose numbers began again, is another.
  std::int64_t table = 0, restarts = 0;
  std::int64_t sequence = 0;  ///< what the table's own had come to

  std::int64_t last() const { return last_; }
  const std::vector<Gap>& gaps() const { return gaps_; }
  void take(std::int64_t number);
  /// @param writing as of now, behind the last look for new rows
  void note_writers(const Writers& writing);
  /// All gaps were looked at again.
  /// @param were_writing right before that
  void close_gaps(const Writers& were_writing);
  void begin_again();

  std::string str() const;
  static std::optional<Progress> parse(const std::string& text);

 private:
  std::int64_t last_ = std::numeric_limits<std::int64_t>::min();
  std::vector<Gap> gaps_;
};

}  // namespace flexi::connectors::postgres
