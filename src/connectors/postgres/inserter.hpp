// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/cursor_row.hpp"
#include "connectors/postgres/fence.hpp"
#include "connectors/postgres/insert_loss_detector.hpp"
#include "connectors/postgres/row_converter.hpp"

namespace flexi::connectors::postgres {

/// SQL that shows whether a table's definition is still the one for which rows were prepared.
struct DefinitionGuard {
  std::string lock{}, query{}, expected{};
};

/// Writes records into a table. Consecutive records with the same fields are one statement, so that absent fields get
/// their defaults. Short statements are pipelined. Lifetime/threads: one thread; the arguments of the constructor
/// outlive it, and the table's definition does not change meanwhile
class Inserter {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  /// @param fence null outside a cluster
  Inserter(const TableAddress& address, const WriteOptions& options, Table& table, Target target, const Fence* fence,
           InsertLossDetector& losses)
      : address_(address), table_(table), fence_(fence), losses_(losses), target_(std::move(target)),
        converter_(table, target_, options) {}

  const Target& target() const { return target_; }
  /// Verifies that the ids or the key are unique in the table, and that the role may insert.
  core::Result<void> check_table();
  /// Stores the first records, at least one, in one transaction.
  /// @param cursor null unless the target needs one @return how many; after an error, none are known to be stored
  core::Result<std::size_t> insert(std::span<const core::Outgoing> records, const CursorRow* cursor,
                                   const DefinitionGuard* guard);
  /// The quoted columns without a default that match its fields, but stay NULL because it goes into the payload column.
  std::string unfilled_columns(const core::Outgoing& record);
  /// As insert(), but rolls back.
  core::Result<void> rehearse(const core::Outgoing& record);
  /// Whether the last insert() failed because of its guard.
  bool is_outdated() const { return is_outdated_; }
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
  /// The records of a statement that is not sent yet.
  struct QueuedRun {
    Records records;
    std::vector<const Column*> columns;
    bool has_own_ids = false;
  };

  core::Result<void> begin(const DefinitionGuard* guard);
  core::Result<std::size_t> insert_runs(Records records, const CursorRow* cursor);
  // These start with the converted row of the first record. They return how many records they have written, and leave
  // the next one converted if they can.
  core::Result<std::size_t> copy_run(Records records);
  core::Result<std::size_t> write_run(Records records);
  core::Result<void> send_queued();
  /// For a statement that has written fewer rows than it was given.
  core::Result<void> check_dropped(const QueuedRun& run, const std::vector<pg::Value>& values);
  core::Result<void> check_skipped(const QueuedRun& run, const std::vector<pg::Value>& values, std::size_t inserted);
  /// @return whether the record at this index exists and has the given columns
  bool convert_next(Records records, std::size_t index, const Row& like);
  bool may_copy() const;
  core::Result<pg::Rows> execute(const std::string& sql, const std::vector<pg::Value>& values = {});
  core::Error explain(core::Error error);

  const TableAddress& address_;
  Table& table_;
  const Fence* const fence_;
  InsertLossDetector& losses_;
  const Target target_;
  RowConverter converter_;
  std::string sqlstate_, buffer_;
  pg::BlockingConnection::ErrorFields error_fields_;
  bool has_next_ = false, refused_first_ = false, expects_duplicates_ = false, is_outdated_ = false;
  bool has_copied_ = false, is_retry_ = false;  ///< of the current transaction
  std::optional<bool> has_before_trigger_;
  std::vector<pg::BoundStatement> statements_;
  std::vector<QueuedRun> runs_;  ///< one for each of those
  std::size_t pipeline_length_ = 1;
  std::size_t skipped_ = 0;
};

}  // namespace flexi::connectors::postgres
