// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <utility>

#include "connectors/postgres/changes/position.hpp"
#include "core/timestamp.hpp"

namespace flexi::connectors::postgres {

/// Detects a server that was restored together with its slot, and has since written other transactions at positions
/// that were already read. Such a slot is behind the checkpoint, as it also is after a crash. The stream therefore
/// starts at the last transaction that was read: the server must send that one again, and no other before the
/// checkpoint's position.
class HistoryCheck {
 public:
  HistoryCheck() = default;
  /// @param confirmed the slot's position; the server sends nothing before it
  HistoryCheck(const ChangePosition& position, Lsn confirmed)
      : last_commit_(position.last_commit), end_(position.lsn), reached_(std::max(confirmed, start())),
        awaited_micros_(confirmed <= last_commit_ ? position.last_commit_micros : 0) {}

  Lsn start() const { return std::min(last_commit_, end_); }
  /// Until then, the slot must not advance.
  bool has_passed() const { return awaited_micros_ == 0 && reached_ >= end_; }

  /// @return false: the server's history differs from what was read
  bool accepts(const StreamMessage& message) {
    const bool is_begin = message.kind == StreamMessage::Kind::begin;
    if (has_passed() || (!is_begin && message.kind != StreamMessage::Kind::keepalive)) return true;
    if (is_begin && awaited_micros_ != 0) {
      if (message.lsn != last_commit_ ||
          std::cmp_not_equal(core::to_unix_micros(message.committed_at), awaited_micros_))
        return false;
      awaited_micros_ = 0;
    } else if (is_begin ? message.lsn < end_ : awaited_micros_ != 0 && message.lsn > last_commit_) {
      return false;
    }
    reached_ = std::max(reached_, message.lsn);
    return true;
  }

 private:
  Lsn last_commit_ = 0, end_ = 0, reached_ = 0;
  std::uint64_t awaited_micros_ = 0;  ///< the commit time of the transaction that must come next; 0: none must
};

}  // namespace flexi::connectors::postgres
