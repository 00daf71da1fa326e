// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/divergence_detector.hpp"

#include "runtime/text/murmur.hpp"

namespace flexi::drivers::changes {

std::string mark_name(std::string_view table) { return kMarkPrefix + std::to_string(runtime::murmur64(table)); }

std::string with_restart_advice(const std::string& problem) {
  return problem +
         " use --restart. In a server, discard its backlog as in \"Restored tables\" (docs/guides/changes.md)";
}

core::Diagnostic omitted_column(const std::string& table, const std::string& column) {
  return {"column-not-copied"_code, "the generated column \"" + column + "\" is not copied to " + table,
          "If it is needed there, compute it from the other columns"};
}

core::Diagnostic dropped_column(const std::string& table, const std::string& column) {
  return {"column-kept"_code,
          "the source no longer has the column \"" + column + "\"; " + table + " keeps it until you drop it"};
}

void DivergenceDetector::note_id(const std::string& table, const runtime::JsonMember& id) {
  const bool is_text = id.kind == runtime::JsonMember::Kind::string;
  if (has_text_ids_.try_emplace(table, is_text).first->second == is_text) return;
  diagnostics_.report("id-types-mixed"_code,
                      "the table " + table +
                          " gets ids of several types, so the documents 1 and \"1\" would share a row",
                      "To keep them apart, use `flexiconnect mirror`");
}

core::Result<std::optional<SourceMark>>
DivergenceDetector::check_source(const std::string& table, SourceMark stored, SourceMark next,
                                 const std::function<core::Result<bool>()>& has_rows) const {
  if (stored.source == next.source && (next.snapshot == 0 || next.snapshot == stored.snapshot))
    return std::optional<SourceMark>();
  const bool has_other_source = stored.source > 0 && stored.source != next.source;
  FLEXI_TRY(const bool is_at_risk, has_other_source || next.snapshot != 0 ? has_rows() : false);
  if (is_at_risk && has_other_source) {
    diagnostics_.report("table-shared"_code,
                        table +
                            " gets the changes of several source tables, and a truncate of one deletes the rows of all",
                        "To skip truncates, add ?own=no");
  } else if (is_at_risk) {
    diagnostics_.report(
        "table-not-empty"_code,
        table + " is not empty at the start of a snapshot, so it keeps rows that the source has deleted",
        "Empty it, and reset the source. If other sources write it, add ?own=no, or a truncate deletes their rows too");
  }
  return std::optional(next);
}

}  // namespace flexi::drivers::changes
