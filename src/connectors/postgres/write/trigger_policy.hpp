// SPDX-License-Identifier: Apache-2.0
#pragma once

// The effects of the source's triggers, rules and cascades arrive as events, so those of the mirror must not fire as
// well.
//
// Release 0.2.0 fired them, and a mirror that it wrote keeps doing so unless the option says otherwise.
// Format: the row "triggers:WRITER" of `flexiconnect_cursors` has that decision in last_offset (1: they fire). It is
// stored before the first change.

#include "connectors/postgres/write/cursor_table.hpp"
#include "connectors/postgres/write/mirror.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

/// Lifetime/threads: the destination's thread
class TriggerPolicy {
 public:
  /// @param option WriteOptions::triggers
  explicit TriggerPolicy(std::string option) : option_(std::move(option)) {}

  /// For each connection, outside a transaction.
  core::Result<void> prepare(pg::BlockingConnection& connection, CursorTable& cursors, const tables::Writer& writer);
  /// For Destination::probe(). Reports if the role lacks the privilege that it needs.
  core::Result<void> probe(pg::BlockingConnection& connection, const core::Diagnostics& diagnostics) const;
  /// What each transaction must run first; possibly empty.
  std::string_view statement() const;
  bool fires_all() const { return fires_all_; }
  bool fires_any() const { return fires_all_ || option_ == "replica"; }
  /// For Mirror::firing, within a transaction.
  pg::BoundStatement firing_statement(std::int64_t table) const;
  /// @return unavailable, with the remedy, if something would fire that must not
  core::Result<void> check(const Mirror& mirror, const core::Diagnostics& diagnostics);

 private:
  static core::Result<bool> is_legacy(CursorTable& cursors, const tables::Writer& writer);

  const std::string option_;
  std::set<std::string> firing_tables_;
  bool fires_all_ = false, sets_role_ = false;
};

}  // namespace flexi::connectors::postgres
