// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unordered_set>

#include "connectors/postgres/change_converter.hpp"
#include "connectors/postgres/column_arrays.hpp"
#include "connectors/postgres/keyless_change.hpp"
#include "connectors/postgres/trigger_policy.hpp"

namespace flexi::connectors::postgres {

/// Turns change events into statements. Consecutive changes of one kind, table and set of columns are one statement.
/// Lifetime/threads: one thread; the arguments of the constructor outlive it
class ChangeApplier {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  /// @param address without a table, each event goes to the table of its own name
  /// @param cursor null without a journal
  ChangeApplier(const TableAddress& address, pg::BlockingConnection& connection, const WriteOptions& options, TriggerPolicy& triggers, const CursorRow* cursor)
      : address_(address), connection_(connection), triggers_(triggers), cursor_(cursor), converter_(options) {}

  /// Within a transaction, applies the first records.
  /// @return how many, or 0 if a truncate needs further transactions; invalid_argument if one of them is refused; any other error concerns the destination
  core::Result<std::size_t> apply(std::span<const core::Outgoing> records);

 private:
  /// Changes that are not sent yet.
  struct Run {
    const Mirror* mirror;
    bool removes;
    Target target;
    std::vector<const Column*> columns, reset;
    ColumnArrays arrays;
    std::unordered_set<std::string> keys{};  ///< one statement cannot update a row twice
  };

  /// These two return false if the table is not empty yet.
  core::Result<bool> add(const core::Outgoing& outgoing);
  core::Result<bool> truncate(const Mirror& mirror);
  core::Result<void> check_keyless_snapshot(const Mirror& mirror, std::string_view lsn);
  core::Result<void> add_keyless(const KeylessChange& change, bool is_replay);
  core::Result<const Mirror*> mirror_of(const drivers::changes::ChangeEvent& event);
  core::Result<void> extend_run(const Mirror& mirror, bool removes);
  core::Result<void> send_run();
  core::Result<void> update_partly(const Mirror& mirror, bool is_insert);
  core::Result<pg::Rows> execute(const Mirror& mirror, const Target& target, const std::string& sql, const std::vector<pg::Value>& values);

  const TableAddress& address_;
  pg::BlockingConnection& connection_;
  TriggerPolicy& triggers_;
  const CursorRow* const cursor_;
  drivers::changes::ChangeParser parser_;
  KeylessParser keyless_parser_;
  ChangeConverter converter_;
  std::map<std::pair<std::string, std::string>, Mirror> mirrors_;  ///< by the events' schema and table
  std::chrono::steady_clock::time_point described_at_{}, deadline_{};
  std::map<const Mirror*, std::string> checked_snapshots_;  ///< their LSNs, in this transaction
  std::optional<Run> run_;
};

}  // namespace flexi::connectors::postgres
