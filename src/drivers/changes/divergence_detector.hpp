// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds changes that apply without an error, but leave a mirror different from its source.
//
// Format: without `create=yes`, the entry mark_name() of `flexiconnect_cursors` has the SourceMark of a table's latest
// changes. In SQL, its source is in
//   last_offset and its snapshot in accepted_until.
// Invariant: the mark is stored no later than the first of those changes, so a resumed snapshot does not pass for a new
// one.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/diagnostics.hpp"
#include "core/result.hpp"
#include "drivers/changes/change_event.hpp"
#include "drivers/changes/row_samples.hpp"

namespace flexi::drivers::changes {

inline constexpr const char* kMarkPrefix = "source:";
std::string mark_name(std::string_view table);
/// Appends how to begin a mirror again whose changes wait, so that a new snapshot would wait behind them.
/// @param problem ends where a verb can follow
std::string with_restart_advice(const std::string& problem);

/// For a generated column of the source, whose values no change event has.
core::Diagnostic omitted_column(const std::string& table, const std::string& column);
core::Diagnostic dropped_column(const std::string& table, const std::string& column);
/// Follows "it has no column NAME".
inline constexpr const char* kIfRestored = " (if the table was restored, run `flexiconnect verify` afterwards)";

/// Lifetime/threads: the destination's
class DivergenceDetector {
 public:
  /// @param diagnostics outlives it
  explicit DivergenceDetector(const core::Diagnostics& diagnostics) : diagnostics_(diagnostics) {}
  const core::Diagnostics& diagnostics() const { return diagnostics_; }

  /// For every event.
  void note(const ChangeEvent& event) const {
    if (event.foreign && event.foreign->loss) diagnostics_.report(*event.foreign->loss);
  }
  /// For a document's id, if its column does not keep the type.
  void note_id(const std::string& table, const runtime::JsonMember& id);
  void note_dropped_column(const std::string& table, const std::string& column) const {
    diagnostics_.report(dropped_column(table, column));
  }
  void note_omitted_column(const std::string& table, const std::string& column) const {
    diagnostics_.report(omitted_column(table, column));
  }
  /// Before the first change with the mark `next`.
  /// @param stored zero if there is none
  /// @return the mark to store; none: it stays
  core::Result<std::optional<SourceMark>> check_source(const std::string& table, SourceMark stored, SourceMark next,
                                                       const std::function<core::Result<bool>()>& has_rows) const;
  RowSamples& samples() { return samples_; }
  const RowSamples& samples() const { return samples_; }

 private:
  const core::Diagnostics& diagnostics_;
  std::map<std::string, bool> has_text_ids_;  ///< by table, of its first document
  RowSamples samples_{diagnostics_};
};

}  // namespace flexi::drivers::changes
