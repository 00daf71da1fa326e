// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/cursor_row.hpp"
#include "connectors/postgres/fence.hpp"
#include "connectors/postgres/row_converter.hpp"

namespace flexi::connectors::postgres {

/// Writes records into a table. Consecutive records with the same fields are one statement, so that absent fields get their defaults.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it, and the table's definition does not change meanwhile
class Inserter {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  /// @param fence null outside a cluster
  Inserter(const TableAddress& address, const WriteOptions& options, Table& table, Target target, const Fence* fence)
      : address_(address), table_(table), fence_(fence), target_(std::move(target)), converter_(table, target_, options) {}

  const Target& target() const { return target_; }
  /// Verifies that the ids or the key are unique in the table, and that the role may insert.
  core::Result<void> check_table();
  /// Stores the first records, at least one, in one transaction.
  /// @param cursor null unless the target needs one @return how many; after an error, none are known to be stored
  core::Result<std::size_t> insert(std::span<const core::Outgoing> records, const CursorRow* cursor);
  /// The SQLSTATE of the last insert() that failed. Empty: the connection failed.
  const std::string& sqlstate() const { return sqlstate_; }
  /// Whether that failure was certainly the first record's.
  bool has_refused_first() const { return refused_first_; }
  /// Why the last insert() refused its first record, with the column and the value where they can be found.
  core::Error rejection(core::Error error);
  /// Of the records of the last insert(), those whose ids the table already had.
  std::size_t skipped() const { return skipped_; }

 private:
  using Records = std::span<const core::Outgoing>;

  core::Result<std::size_t> insert_runs(Records records, const CursorRow* cursor);
  // These start with the converted row of the first record. They return how many records they have written, and leave the next one converted if they can.
  core::Result<std::size_t> copy_run(Records records);
  core::Result<std::size_t> insert_run(Records records);
  /// @return whether the record at this index exists and has the given columns
  bool convert_next(Records records, std::size_t index, const Row& like);
  bool may_copy() const;
  core::Result<pg::Rows> execute(const std::string& sql, const std::vector<pg::Value>& values = {});
  core::Error explain(core::Error error);

  const TableAddress& address_;
  Table& table_;
  const Fence* const fence_;
  const Target target_;
  RowConverter converter_;
  std::string sqlstate_, buffer_;
  bool has_next_ = false, refused_first_ = false, expects_duplicates_ = false;
  std::size_t skipped_ = 0;
};

}  // namespace flexi::connectors::postgres
