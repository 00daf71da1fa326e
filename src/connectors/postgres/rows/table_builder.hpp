// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates and alters a table for create=yes.
//
// Invariants: a change is planned and committed under an exclusive lock, before the rows that need it, so repeating it
// after a crash does nothing. Each transaction that inserts checks guard(), so no flow writes by a definition that
// another has changed.

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/inserter.hpp"
#include "connectors/postgres/rows/column_plan.hpp"

namespace flexi::connectors::postgres {

/// Lifetime/threads: one thread; the arguments of the constructor outlive it. After an error, the table's connection
/// must be closed
class TableBuilder {
 public:
  using Records = std::span<const core::Outgoing>;
  /// The columns that a new table gets besides those of fields.
  struct Roles {
    bool id = false, payload = false;
  };
  struct Fit {
    std::size_t count = 0;                 ///< how many of the first records the table now takes
    std::optional<core::Error> refusal{};  ///< of the first, if it takes none
    bool is_described_again = false;       ///< pointers to the table's columns are invalid
  };

  /// @param table connected
  TableBuilder(const TableAddress& address, const WriteOptions& options, Table& table,
               const core::Diagnostics& diagnostics)
      : address_(address), options_(options), table_(table), diagnostics_(diagnostics) {}

  /// Reads the table's definition. It has no oid if it does not exist.
  core::Result<void> describe();
  /// Does nothing if another flow has just created the table. @return only the refusal is meaningful
  core::Result<Fit> create(Records records, Roles roles);
  core::Result<Fit> fit(Records records);
  const DefinitionGuard& guard() const { return guard_; }

 private:
  struct Plan {
    Fit fit{};
    std::vector<ColumnPlan::Planned> changes{};
    std::vector<std::string> key{};
  };

  core::Result<Plan> plan(Records records);
  core::Result<std::string> type_for(const tables::Schema& schema, const tables::Column& column);
  core::Result<void> create_table(const Plan& plan, Roles roles);
  core::Result<void> alter_table(Plan& plan);
  core::Result<void> write_comments(const Plan& plan);
  void report(const Plan& plan, Records records, bool is_new_table) const;
  core::Result<pg::Rows> run(const std::string& sql, std::chrono::milliseconds timeout = Inserter::kStatementTimeout);

  const TableAddress& address_;
  const WriteOptions& options_;
  Table& table_;
  const core::Diagnostics& diagnostics_;
  DefinitionGuard guard_;
  std::size_t used_columns_ = 0;  ///< including dropped ones
  std::map<std::string, bool, std::less<>> has_type_;
};

}  // namespace flexi::connectors::postgres
