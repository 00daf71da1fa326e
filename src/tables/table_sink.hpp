// SPDX-License-Identifier: Apache-2.0
#pragma once

// The destination of whole tables: a database, files or a workbook. It stages, compares and publishes rows, and reports
// what it finds. Whether a run may go on is for the engine to decide.
//
// Invariant: nothing is published before every source of a transaction has been read to its end.
// Invariant: publishing fails if another run has done so since the survey, so older rows never replace newer ones.
// Invariant: rows are compared with what the table holds, and not with what an earlier run has written.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnostics.hpp"
#include "rows/row_spool.hpp"
#include "tables/partition.hpp"
#include "tables/sync_state.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::tables {

/// Error::code of staged rows among which several have the same key.
inline constexpr std::string_view kRepeatedKey = "repeated-key";

/// Harm that a run would do, and that its user can accept.
struct Hazard {
  std::string problem;
  std::string choice;  ///< what precedes the way to accept it: "To replace it,"
};

/// A table before a run. With a partition, its state and its rows are those of that partition.
struct SyncSurvey {
  SyncState state{};
  bool exists = false;
  Partition partition{};
  std::string condition{};  ///< SQL on `t` that leaves out the rows which are those of another table of the run
  std::int64_t rows = 0;
  bool is_counted = true;  ///< false: it has many rows, and `rows` is only what the last run has left, or at least 1
  Names columns{};
  Names primary_key{};
  std::optional<TableDefinition> definition{};  ///< none: fields match `columns` as in any table
  bool was_interrupted = false;                 ///< the last run, so its count of rows may be wrong
  std::vector<Hazard> hazards{};
};

enum class LoadMode {
  merge,    ///< the table becomes equal to the rows
  keep,     ///< likewise, but its other rows stay
  replace,  ///< all rows are written as `copy` writes messages, without a survey, a comparison or a state
};

/// One table of a transaction.
struct TableContent {
  rows::RowSpool* rows = nullptr;  ///< another thread may still be adding to them
  LoadMode mode = LoadMode::merge;
  SyncSurvey survey{};
  Names key{};                      ///< of fields or columns
  bool is_partial = false;          ///< the rows are only those that have changed
  bool is_probe = false;            ///< of a trial: the rows have only some columns, and only those are compared
  bool has_unique_numbers = false;  ///< the source guarantees that its key is integers or UUIDs, and does not repeat
  Names own_columns{};              ///< are written even if the rows lack them
  /// Of a child table whose parent keeps rows: the key of the transaction's first table, whose values begin its own
  /// key. Its other rows stay only if their parent is not staged.
  Names parent_key{};
  /// With LoadMode::keep, the keys of all rows that the source has. The table's other rows do not stay. Or null.
  rows::RowSpool* source_keys = nullptr;
  /// In its place: keys whose rows do not stay, unless they are among `rows`. Or null.
  rows::RowSpool* filtered_keys = nullptr;
  std::string stamp_field{};    ///< is written with a new or changed row, or in place of NULL, but is not compared
  std::string version_field{};  ///< a stored row stays if it has a higher time or number there
};

/// Staged rows beside their table.
struct Comparison {
  /// Without `deleted` and `kept`. `missing` has only the columns that the table loses.
  SyncChanges changes{};
  bool is_complete = true;  ///< false: there is only `changes`, and nothing to publish
  std::int64_t old_rows = 0, new_rows = 0;
  std::optional<std::int64_t> orphans{};  ///< the old rows that `parent_key`, `source_keys` or `filtered_keys` remove
  /// The matched rows of other partitions, and those of them that are updated, and thereby move into this one.
  std::int64_t matched_elsewhere = 0, moved = 0;
  Names columns{};         ///< that are written
  Names absent_columns{};  ///< those of them that the rows lack
  Names text_key{};        ///< the columns of the key that hold text
  /// Of partial content: a staged key matches a stored one only by the table's collation, as `A` may match `a`.
  bool has_loose_match = false;
  /// The column of TableContent::version_field, if it holds neither times nor numbers, so that no row was superseded.
  std::string unordered_version{};
  /// Why the key does not match the old rows, which are all replaced instead. Its choice is how to correct that.
  std::optional<Hazard> key_problem{};
  std::vector<Hazard> hazards{};

  /// Of `old_rows`.
  std::int64_t matched_rows() const {
    return changes.updated + changes.unchanged + changes.superseded - matched_elsewhere;
  }
};

/// What is published for one table.
struct Decision {
  SyncChanges changes{};
  SyncState state{};
  bool had_other_rows = false;  ///< SyncState::has_other_rows of the old rows
};

struct LoadContext {
  std::function<core::Result<void>()> may_continue{};  ///< asked between batches, and before the commit
  /// Asked before a table is altered.
  std::function<core::Result<void>(const SyncChanges&)> approve_columns = [](auto&) {
    return core::Result<void>(core::ok());
  };
  core::Diagnostics diagnostics{};
};

/// Columns of Comparison::text_key that may have one value in two spellings.
struct KeySuspects {
  enum class Kind {
    numbers,  ///< 1 and 1.0
    times,    ///< with and without a T, a zone, zeros after the seconds, or the clock of midnight
    uuids,    ///< with and without hyphens, and in either case
  };
  Names columns{};
  Kind kind = Kind::numbers;
};

/// Writes some tables together. Errors name their table.
/// Lifetime/threads: one thread; the sink and the arguments of TableSink::begin() outlive it
class SinkTransaction {
 public:
  enum class Outcome {
    done,
    again,     ///< it has been undone, and the next stage() will go about it in another way
    rehearse,  ///< likewise, but it will alter a table where no rollback undoes that, so a trial should come first
  };

  virtual ~SinkTransaction() = default;
  /// Undoes an earlier attempt.
  /// @param is_trial it changes nothing, and is not published
  virtual core::Result<Outcome> stage(bool is_trial) = 0;
  virtual core::Result<Outcome> compare() = 0;
  /// After compare().
  /// @param table its position in the group
  virtual const Comparison& comparison(std::size_t table) const = 0;
  /// Of the keys that only the table has in one spelling, and only the rows have in another.
  virtual core::Result<std::int64_t> count_respelled_keys(std::size_t /*table*/, const KeySuspects&) { return 0; }
  /// @param decisions one for each table; a sink may add remarks
  virtual core::Result<Outcome> publish(std::span<Decision> decisions) = 0;

  // One of these comes last.
  virtual void end() {}
  /// @return the error to report, with Sent::maybe only if something may have been published
  virtual core::Error abandon(core::Error error) { return error; }
};

/// The tables of a run, which are known by their positions.
class TableSink {
 public:
  using Group = std::vector<std::size_t>;
  struct Traits {
    bool matches_rows = false;            ///< by a key. Otherwise it replaces all, and takes no LoadMode::keep
    bool joins_tables = false;            ///< it takes any group, `parent_key`, `source_keys` and `filtered_keys`
    bool writes_all_columns = false;      ///< and not only TableContent::own_columns
    bool is_concurrent = false;           ///< several threads may survey and write different groups at once
    bool is_atomic = false;               ///< a group's states are published together with its rows
    bool keeps_versions = false;          ///< of a key, one row for each value of the cursor
    bool omits_partition_column = false;  ///< because the path of its files has the value
  };

  virtual ~TableSink() = default;
  virtual Traits traits() const = 0;
  virtual std::string name_of(std::size_t table) const = 0;
  /// Before any survey. All tables are then surveyed and written only within it.
  virtual void limit_to(const Partition& /*partition*/) {}
  /// For each table, the existing ones whose names differ from its own only in case. Empty: case does not matter.
  virtual core::Result<std::vector<Names>> other_spellings() { return std::vector<Names>(); }
  /// @param name one of those; empty: its own
  virtual core::Result<void> use_spelling(std::size_t /*table*/, const std::string& /*name*/) { return core::ok(); }
  /// Those of a group are written together, and read in this order.
  virtual core::Result<std::vector<Group>> groups() = 0;
  /// Changes nothing.
  virtual core::Result<SyncSurvey> survey(std::size_t table, const core::Diagnostics& diagnostics) = 0;
  /// The same for all tables, as far as that saves round trips. Any that are left out need survey().
  virtual std::vector<std::optional<SyncSurvey>> survey_all(const core::Diagnostics&) { return {}; }
  /// For a survey that has not counted them.
  virtual core::Result<std::int64_t> count_rows(std::size_t /*table*/, const SyncSurvey& survey) { return survey.rows; }
  /// While the first rows of a load are awaited. It changes nothing, but may do what would delay begin().
  virtual core::Result<void> expect_load() { return core::ok(); }
  /// @param contents one for each table of the group; either all or none have LoadMode::replace
  virtual core::Result<std::unique_ptr<SinkTransaction>> begin(const Group& group,
                                                               std::span<const TableContent> contents,
                                                               const LoadContext& context) = 0;
  /// Of all tables that `sync` has written there, as far as they can be listed.
  virtual core::Result<std::vector<SyncState>> list_states() { return std::vector<SyncState>(); }
};

/// A group for each table.
inline std::vector<TableSink::Group> single_groups(std::size_t count) {
  std::vector<TableSink::Group> groups;
  for (std::size_t table = 0; table < count; ++table) groups.push_back({table});
  return groups;
}

inline TableSink::Group whole_group(std::size_t count) {
  TableSink::Group group;
  for (std::size_t table = 0; table < count; ++table) group.push_back(table);
  return group;
}

}  // namespace flexi::tables
