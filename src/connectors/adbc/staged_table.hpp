// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "connectors/adbc/staging.hpp"
#include "tables/sync/staged_key.hpp"

namespace flexi::connectors::adbc {

/// The statements that compare a table with its staging table, and publish the latter. Readers see the old rows or the
/// new ones.
/// Lifetime/threads: the session, the rows and the content outlive it
class StagedTable {
 public:
  enum class Side { table, stage };

  struct Tables {
    TableName table, stage;
    const LoadColumns& old_columns;
    const StagedRows& staged;
    const tables::TableContent& content;
  };

  StagedTable(Session& session, const Tables& tables);

  // These need a key.
  core::Result<std::optional<std::string>> find_repeated_key(Side side);
  /// Sets all counts but `deleted`.
  core::Result<void> compare(tables::Comparison& comparison);
  const tables::StagedKey& key() const { return key_; }
  /// Fills another table with the staged rows, but takes the stored row in place of one that would not be updated.
  core::Result<void> copy_winning_rows(const TableName& to);

  /// Without a key: whether the table has each staged row equally often.
  core::Result<bool> has_equal_rows();
  /// Copies the table's rows that stay, although they are not staged.
  /// @param by_key otherwise these are the rows of the other partitions
  core::Result<void> stage_kept_rows(std::int64_t count, bool by_key);

  core::Result<void> refuse_cascades();
  /// Otherwise the table must be replaced.
  /// @param changes without a key, all rows are deleted
  bool can_change_in_place(const tables::SyncChanges& changes) const;
  core::Result<void> change_in_place(const tables::SyncChanges& changes);
  core::Result<void> replace();
  core::Result<void> publish_new() { return session_.execute(sql(vendor_.publish_new)); }

 private:
  std::string when_superseded();
  void add_column(const LoadColumn& column);
  std::string old_value(const LoadColumn& column, const StoredType& stored) const;
  bool needs_other_type(const LoadColumn& column) const;
  std::string sql(std::string_view statement) const { return fill(statement, parts_); }

  Session& session_;
  const Vendor& vendor_;
  const StagedRows& staged_;
  const tables::TableContent& content_;
  tables::Names identity_;  ///< for tables::unequal_rows()
  std::string unordered_version_;
  tables::StagedKey key_;
  Placeholders parts_;
  Session::Texts additions_;  ///< statements for the new columns
};

}  // namespace flexi::connectors::adbc
