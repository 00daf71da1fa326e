// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "connectors/sqlite/queued_inserts.hpp"
#include "connectors/sqlite/table.hpp"

namespace flexi::connectors::sqlite {

/// Writes one row at a time. Its columns are those of table().
class TableWriter {
 public:
  using Columns = std::vector<const Column*>;
  /// `mirror`: neither a column's collation nor its ON CONFLICT clause may merge or drop rows.
  enum class Purpose { rows, mirror };

  TableWriter(Session& session, Table table, Purpose purpose)
      : session_(session), table_(std::move(table)), is_mirror_(purpose == Purpose::mirror) {}
  const Table& table() const { return table_; }
  /// @return not_found, with the remedy, unless they are a unique key
  core::Result<void> check_unique(const Columns& key);

  void begin_row();
  void set(const Column& column, const Value& value);
  bool has(const Column& column) const;
  core::Result<void> insert();
  core::Result<void> insert(QueuedInserts& queue);
  /// Columns that were not set keep their values.
  core::Result<void> upsert(const Columns& key);
  core::Result<bool> contains(const Columns& key);
  core::Result<void> remove(const Columns& key);
  /// Deletes one row that has all the values.
  /// @return whether there was one
  core::Result<bool> remove_one();
  /// Selects the stored values of the row's columns, without parameters.
  core::Result<std::string> sample_query(const Columns& key);

 private:
  /// Builds the statements, unless the last row had the same columns.
  core::Result<void> prepare(const Columns& key);
  std::string condition(const Columns& compared) const;
  std::size_t index_of(const Column* column) const;
  core::Result<std::int64_t> run_on_key(const std::string& verb, const Columns& key);

  Session& session_;
  const Table table_;
  const bool is_mirror_;
  Columns columns_, prepared_columns_, prepared_key_, unique_key_;
  std::vector<Value> values_;
  std::string insert_, update_;
};

}  // namespace flexi::connectors::sqlite
