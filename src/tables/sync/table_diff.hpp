// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tables/sync/merge_session.hpp"

namespace flexi::tables {

/// Compares a table with its staging table, and writes what differs. The database does all of that, so two values are
/// equal if it would store the same.
/// Lifetime/threads: one transaction, which keeps other writers out before it writes
class TableDiff {
 public:
  struct Tables {
    std::string table, staged;                   ///< as SQL
    Key key{};                                   ///< unique in both. Empty: no two rows are the same
    std::vector<const TargetColumn*> columns{};  ///< that are written
    std::vector<Reference> references{};         ///< to the table, with `is_referred`
    /// Has the keys of the only rows that may have changed or gone. Empty: any row may have.
    std::string candidates{};
    std::string condition{};    ///< SyncSurvey::condition
    std::string partition{};    ///< MergeSession::condition_of(). A key also matches the rows of other partitions
    std::string source_keys{};  ///< has TableContent::source_keys. Empty: the staged rows are all
    const TargetColumn *stamp = nullptr, *version = nullptr;  ///< as in TableContent
    std::optional<bool> is_equal{};                           ///< what has_staged_rows() has found
  };

  /// The columns that must hold what was staged or copied.
  struct Checked {
    Key columns{};
    bool checks_nulls = false;  ///< otherwise the database may replace NULL, as by the next id
  };
  static constexpr std::int64_t kLostKey = -1;

  TableDiff(MergeSession& session, Tables tables) : session_(session), tables_(std::move(tables)) {}

  /// Whether none of them would be inserted or updated. It only reads, so it locks no row.
  /// @param has_index on the key, so that it can stop at the first difference
  core::Result<bool> has_staged_rows(bool has_index);
  /// Sets the counts of new and matched rows, from `old_rows` and `new_rows`.
  core::Result<void> compare(Comparison& comparison);
  /// Instead of compare() and update_changed(), which would each fetch the rows' pages. Only for a plain table with a
  /// key, and without a partition or a version.
  core::Result<void> compare_by_updating(Comparison& comparison);
  /// Comparison::has_loose_match, before the rows are updated.
  core::Result<bool> has_loose_match();
  /// Of the rows that the source lacks.
  core::Result<std::int64_t> count_gone();
  core::Result<void> insert_new();
  core::Result<void> update_changed();
  /// Before both: copies the rows that they will not write, if the table has a key.
  core::Result<void> copy_unwritten_rows();
  // After both. These expressions give the place of a column that has changed since, from 1, or else 0.
  /// Or kLostKey, if the key of a written row has changed.
  std::string find_changed_written(const Checked& checked) const;
  std::string find_changed_unwritten(const Checked& checked) const;
  /// Without a key: whether the table has the staged rows.
  core::Result<bool> has_equal_rows();
  /// Of the rows that the source lacks, deletes those to which no row refers.
  core::Result<void> delete_unreferenced();
  /// Afterwards, deletes those whose references have gone since.
  /// @return conflict if some are still referred to
  core::Result<void> delete_remaining();
  /// Limits the deletes to the rows whose key begins with that of a row of `parents`.
  /// @return how many rows they delete
  core::Result<std::int64_t> limit_deletes(const std::string& parents, const Names& parent_key);

 private:
  std::string changed_rows() const { return tables_.staged + "_changed"; }
  std::string is_own() const { return both_conditions(tables_.condition, tables_.partition); }
  std::string same_key() const;
  std::string if_any_differs() const;
  std::string select_flags() const;
  std::string create_changed_rows();
  Names compared_names() const;
  std::string select_changed_rows() const;
  std::string unwritten_rows() const { return tables_.staged + "_unwritten"; }
  std::string if_changed(const Checked& checked) const;
  std::string is_gone() const;
  std::string differs(const TargetColumn& column) const;
  core::Result<Key> columns_to_update();
  core::Result<bool> must_assign(const TargetColumn& column);

  MergeSession& session_;
  const Tables tables_;
  bool has_changed_rows_ = false;  ///< that temporary table exists
  std::string delete_limit_;       ///< follows is_gone()
};

}  // namespace flexi::tables
