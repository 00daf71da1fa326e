// SPDX-License-Identifier: Apache-2.0
#pragma once

// Notices migrations while the stream is read, and writes the control events.
//
// The catalog shows the present and the stream the past. A new definition is therefore announced just before the first
// change that has its columns, or else once the stream has passed the position at which it was read.
// Invariant: every change fits the last definition announced. If it fits neither that nor the present one, the table
// gets a new snapshot.

#include <optional>

#include "connectors/postgres/changes/capture.hpp"
#include "connectors/postgres/changes/table_state.hpp"
#include "tables/control_event.hpp"

namespace flexi::connectors::postgres {

/// @param labels from TableState::labels()
bool has_known_labels(const RowLayout& layout, const Tuple& row,
                      const std::map<std::uint32_t, TableState::Labels>& labels);

/// Within a transaction that has a lock on the table.
core::Result<rows::Schema> read_published_definition(const Capture& capture, Catalog& catalog,
                                                     const CapturedTable& table);

/// Lifetime/threads: the source's thread; the capture outlives it
class MigrationWatch {
 public:
  explicit MigrationWatch(Capture& capture) : capture_(capture) {}

  /// Compares all tables with the catalog. Call it at the start, and every few seconds.
  core::Result<void> check();
  /// Between transactions: announces what check() has found, once the stream has come that far.
  core::Result<void> advance();
  /// That position. 0: there is nothing to announce.
  Lsn awaited_lsn() const { return reading_ ? reading_->lsn : 0; }
  /// Whether a mirror has been told all that the catalog had when the stream started.
  bool has_settled() const { return has_settled_ || !capture_.intake.needs_control_events(); }

  /// Before the first change that has these columns, or a label that the last result lacked.
  /// @param partition of that change; 0: none or known
  /// @return the labels that a mirror knows
  core::Result<std::map<std::uint32_t, TableState::Labels>> prepare(const CapturedTable& table,
                                                                    std::uint32_t partition);
  /// Schedules a new snapshot, or warns if no destination would use it.
  void report_silent_change(const CapturedTable& table, std::string_view cause);
  bool must_restart() const { return must_restart_; }

 private:
  struct Alteration {
    std::string table;
    TableState state;
    rows::Schema definition;
  };
  /// What the catalog had at one position.
  struct Reading {
    Lsn lsn = 0;
    std::vector<Alteration> alterations{};
    std::vector<rows::NativeObject> sequences{};
  };

  /// @return whether a mirror needs its definition
  bool compare(const CapturedTable& table, const TableState& state);
  core::Result<Alteration> read_alteration(const CapturedTable& table);
  void announce(Alteration alteration);
  /// A table or sequence that has just been dropped or renamed is no failure.
  core::Result<void> restart_if_missing(core::Error error);

  Capture& capture_;
  std::optional<Reading> reading_;
  std::set<std::string> sent_sequences_;
  bool has_settled_ = false, needs_settling_ = true, must_restart_ = false;
};

}  // namespace flexi::connectors::postgres
