// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "pipeline/flow.hpp"
#include "pipeline/messages.hpp"
#include "pipeline/progress.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::pipeline {

/// The conditions of a query that concern a record's content.
/// Lifetime/threads: one thread; the query outlives it
class ContentFilter {
 public:
  explicit ContentFilter(const MessageQuery& query);

  /// Prepares for the entries that these bytes encode.
  /// @return false: none of them matches
  bool load(std::string_view encoded);
  /// @param entry views the loaded bytes
  bool matches(const core::Entry& entry);

 private:
  bool has_words(const core::Entry& entry) const;
  bool has_field(std::string_view json, const runtime::FieldCondition& condition);

  const MessageQuery& query_;
  std::vector<std::vector<std::string>> words_;  ///< the spellings of each, in lower case
  std::vector<std::string> required_;            ///< occur literally in every match
  std::string_view loaded_;
  std::string lowered_;
  runtime::JsonMembers parser_;
};

/// Tells the state of a flow's records at its destinations. Neighbouring offsets share their look-ups.
/// Lifetime/threads: one thread, for the duration of one search
class StateReader {
 public:
  explicit StateReader(const Flow& flow);

  bool is_waiting(core::RowId cursor, core::Offset offset) const;
  core::Result<MessageState> state_of(core::RowId cursor, core::Offset offset, const core::Entry& entry);
  const std::string& label_of(core::RowId cursor) const { return cursors_.at(cursor).label; }
  /// No record before it is waiting.
  core::Offset first_waiting() const { return first_waiting_; }

 private:
  struct Cursor {
    std::string label;
    Progress progress;
    core::Offset first = 0;  ///< of `outcomes`
    std::vector<Outcome> outcomes{};
  };
  core::Result<MessageState> state_of_dead(core::RowId cursor, const core::Entry& entry) const;

  const Flow& flow_;
  std::map<core::RowId, Cursor> cursors_;
  core::Offset first_waiting_;
};

/// The conditions of a query that concern a record's destinations and its states there.
core::Result<bool> matches_states(const MessageQuery& query, StateReader& states, const core::BatchRow& row,
                                  core::Offset offset, const core::Entry& entry);

/// Calls `visit` for each record of the range that matches the query, until it returns false or the time is over.
/// @return the rest of the range, which is empty if all of it was read
using MatchVisitor =
    std::function<core::Result<bool>(const core::BatchRow& row, core::Offset offset, const core::Entry& entry)>;
core::Result<core::Journal::Scan> scan_matches(const Flow& flow, core::Journal::Scan range, const MessageQuery& query,
                                               StateReader& states, const core::CallContext& budget,
                                               const MatchVisitor& visit);

/// The numbers of a cursor, which are separated by dots.
/// @return invalid_argument
core::Result<std::vector<std::uint64_t>> parse_numbers(std::string_view cursor);

}  // namespace flexi::pipeline
