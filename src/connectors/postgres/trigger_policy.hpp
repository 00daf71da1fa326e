// SPDX-License-Identifier: Apache-2.0
#pragma once

// The effects of the source's triggers, rules and cascades arrive as events, so those of the mirror must not fire as
// well.
//
// Release 0.2.0 fired them, and a mirror that it wrote keeps doing so unless the option says otherwise.
// Format: the row "triggers:WRITER" of `flexiconnect_cursors` has that decision in last_offset (1: they fire). It is
// stored before the first change.

#include "connectors/postgres/cursor_row.hpp"
#include "connectors/postgres/mirror.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

/// Lifetime/threads: the destination's thread
class TriggerPolicy {
 public:
  /// @param option WriteOptions::triggers
  /// @param diagnostics outlives it
  TriggerPolicy(std::string option, const core::Diagnostics& diagnostics)
      : option_(std::move(option)), diagnostics_(diagnostics) {}
  /// For each connection, outside a transaction. @param cursor null without a journal @param earlier_writer the writer
  /// before a restore, or empty
  core::Result<void> prepare(Table& home, const CursorRow* cursor, const std::string& earlier_writer);
  /// For Destination::probe(). Reports if the role lacks the privilege that it needs.
  core::Result<std::string> probe(pg::BlockingConnection& connection) const;
  /// What each transaction must run first; possibly empty.
  std::string_view statement() const;
  bool fires_all() const { return fires_all_; }
  bool fires_any() const { return fires_all_ || option_ == "replica"; }
  /// Within a transaction. @return unavailable, with the remedy, if something would fire that must not
  core::Result<void> check(const Mirror& mirror, pg::BlockingConnection& connection);

 private:
  static core::Result<bool> is_legacy(Table& home, const CursorRow& cursor, const std::string& earlier_writer);

  const std::string option_;
  const core::Diagnostics& diagnostics_;
  std::set<std::string> firing_tables_;
  bool fires_all_ = false, sets_role_ = false;
};

}  // namespace flexi::connectors::postgres
