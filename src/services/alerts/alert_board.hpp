// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/timestamp.hpp"
#include "services/alerts/conditions.hpp"

namespace flexi::services::alerts {

/// A word to people: that something is wrong, or that it is over.
struct Alert {
  std::uint64_t number = 0;  ///< of this process, from 1
  std::string cause, text;
  bool over = false;
  core::Timestamp since{}, at{};
};

/// One alert for one cause, and a word when it is over.
/// Lifetime/threads: one thread
class AlertBoard {
 public:
  explicit AlertBoard(std::chrono::milliseconds after) : after_(after) {}

  /// @param now all that is wrong
  /// @param unknown causes that cannot be checked now; their alerts are not over
  /// @return what is to be told
  std::vector<Alert> look(const std::vector<Condition>& now, core::Timestamp at,
                          const std::set<std::string>& unknown = {});
  /// Of all that was wrong at the last look.
  std::set<std::string> causes() const;
  /// Something that has happened, and does not last: told once a day for each cause.
  std::vector<Alert> happened(const std::vector<Condition>& events, core::Timestamp at);
  /// Those behind this number, oldest first; the last few hundred are kept.
  std::vector<Alert> behind(std::uint64_t number) const;

 private:
  struct Lasting {
    std::string text;
    core::Timestamp since;
    bool told = false;
  };
  Alert add(Alert alert);
  const std::chrono::milliseconds after_;
  std::map<std::string, Lasting> lasting_;
  std::map<std::string, core::Timestamp> told_;  ///< of what has happened
  std::deque<Alert> last_;
  std::uint64_t number_ = 0;
};

}  // namespace flexi::services::alerts
