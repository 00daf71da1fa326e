// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unordered_set>

#include "connectors/postgres/change_converter.hpp"
#include "connectors/postgres/column_arrays.hpp"

namespace flexi::connectors::postgres {

/// Turns change events into statements. Consecutive changes of one kind, table and set of columns are one statement.
/// Lifetime/threads: one thread; the address and the connection outlive it
class ChangeApplier {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  /// @param address without a table, each event goes to the table of its own name
  ChangeApplier(const TableAddress& address, pg::BlockingConnection& connection, std::string document_column)
      : address_(address), connection_(connection), converter_(std::move(document_column)) {}

  /// Within a transaction, applies the first records, at least one.
  /// @return how many; invalid_argument if one of them is refused; any other error concerns the destination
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

  core::Result<void> add(const core::Record& record);
  core::Result<const Mirror*> mirror_of(const drivers::changes::ChangeEvent& event);
  core::Result<void> extend_run(const Mirror& mirror, bool removes);
  core::Result<void> send_run();
  core::Result<void> update_partly(const Mirror& mirror, bool is_insert);
  core::Result<pg::Rows> execute(const Mirror& mirror, const Target& target, const std::string& sql, const std::vector<pg::Value>& values);

  const TableAddress& address_;
  pg::BlockingConnection& connection_;
  drivers::changes::ChangeParser parser_;
  ChangeConverter converter_;
  std::map<std::pair<std::string, std::string>, Mirror> mirrors_;  ///< by the events' schema and table
  std::chrono::steady_clock::time_point described_at_{};
  std::optional<Run> run_;
};

}  // namespace flexi::connectors::postgres
