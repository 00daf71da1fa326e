// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tables/read/cursor_time.hpp"

namespace flexi::tables {

/// What a server says of its clock, and of the transactions that may still commit rows. The times are in UTC.
struct ServerClock {
  struct Transaction {
    std::string id{};                   ///< the same in each poll
    std::string name{};                 ///< for messages: "the transaction of process 17"
    std::optional<CursorTime> start{};  ///< none: it is hidden from this user
    bool is_prepared = false;           ///< it may have been open under another id
  };

  CursorTime now{};
  std::string zone{};                                      ///< for messages
  std::optional<std::vector<Transaction>> transactions{};  ///< none: the server cannot tell at the moment
  bool is_replica = false;  ///< rows arrive from another server, whose transactions it does not show
};

/// Finds the start of the oldest open transaction. One whose start is hidden began after the last poll that did not see
/// it. Without such a poll, it may have begun at any time.
class OpenTransactions {
 public:
  void update(const ServerClock& clock);

  /// No transaction that is open, or will be, began before this.
  CursorTime oldest_start() const { return oldest_start_; }
  /// Whether the last list was empty.
  bool are_none_open() const { return listed_at_ != CursorTime() && starts_.empty(); }
  const std::string& oldest_name() const { return oldest_name_; }

 private:
  CursorTime listed_at_{}, oldest_start_{};
  std::string oldest_name_ = "older transactions";
  std::map<std::string, CursorTime> starts_;
};

}  // namespace flexi::tables
