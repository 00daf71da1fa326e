// SPDX-License-Identifier: Apache-2.0
#pragma once

// The definition of a table that takes rows, and the DDL of `create=yes`.
//
// Invariant: each transaction that inserts checks the definition under a lock, so no value is converted for a type that
// its column no longer has.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "connectors/postgres/write/created_column.hpp"
#include "connectors/postgres/write/options.hpp"
#include "connectors/postgres/write/session.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::postgres {

/// Lifetime/threads: the session's; the arguments of the constructor outlive it
class RowCatalog final : public tables::CopiedTypes {
 public:
  RowCatalog(WriteSession& session, const WriteOptions& options, const core::Diagnostics& diagnostics)
      : session_(session), address_(options.address), diagnostics_(diagnostics) {}

  /// Reads the definition, unless it is known.
  core::Result<void> load();
  /// Reads those of several tables at once. Each serves the next load() of its table.
  core::Result<void> prefetch(const std::vector<std::string>& tables);
  void discard_prefetched() { prefetched_.clear(); }
  /// The name and the definition of the primary key, with a row for each of its columns.
  static pg::BoundStatement primary_key_query(const std::string& table);
  /// As of the last load() that has read the columns.
  const std::vector<std::string>& primary_key() const { return primary_key_; }
  /// Without an oid if it does not exist.
  const Table& table() const { return table_; }
  const TableLayout& layout() const { return layout_; }
  /// Changes whenever the definition is read.
  std::uint64_t version() const { return version_; }
  /// The next load() compares it with the catalog.
  void expire() { is_current_ = false; }
  /// The address has got another table.
  void forget_table();
  /// Also what it knows about the database.
  void forget();
  /// Makes the transaction fail with kWriteAgain if the definition has changed. The table must be locked by then.
  void queue_check();
  /// Locks the table first, which needs a privilege on all its columns.
  void queue_guard();

  // As in tables::TableStore.
  core::Result<void> lock();
  core::Result<void> check_new_column(std::string_view name, std::size_t index) const;
  core::Result<bool> has_values(const std::string& column);
  core::Result<void> scan_texts(const std::string& column, const tables::TableStore::VisitText& visit);
  core::Result<std::vector<std::string>> views_on(const std::string& column);
  core::Result<void> lock_views(std::span<const std::string> columns);
  core::Result<void> alter(const tables::Alteration& alteration);
  core::Result<void> check_create_privilege();
  /// @return invalid_argument if one names a type that the database lacks
  core::Result<void> check_casts(const std::string& casts);

  core::Result<void> widen_for_column(std::string& type, const std::string& column, const rows::Schema& source,
                                      const rows::Column& declared) override;
  core::Result<void> widen_for_value(std::string& type, rows::Type value) const override;
  rows::Type family_of(const std::string& type) const override;
  core::Error type_conflict(const std::string& column, const rows::DataType& type,
                            const rows::DataType& wanted) const override;
  core::Result<void> check_value(const rows::DataType& type, rows::Type value) const override;

 private:
  /// The fingerprint, the columns and the primary key.
  static std::vector<pg::BoundStatement> definition_queries(const std::string& table);
  core::Error conflict_of(const std::string& column, const std::string& type, const std::string& wanted) const;
  core::Result<std::string> type_for(const rows::Schema& schema, const rows::Column& column);
  core::Result<void> create_schema();
  core::Result<void> create_table(const tables::Alteration& alteration);
  core::Result<void> alter_table(const tables::Alteration& alteration);
  core::Result<void> retype(const std::string& statement, std::span<const std::string> columns,
                            std::span<const std::string> types);
  std::string select_value(const std::string& quoted_column) const;
  std::string comment_statement(const std::string& column, const CreatedType& type) const;
  /// @param comments statements that follow it, and that an error does not show
  core::Result<pg::Rows> run(const std::string& sql,
                             std::chrono::milliseconds timeout = WriteSession::kStatementTimeout,
                             const std::string& comments = {});

  WriteSession& session_;
  const TableAddress& address_;
  const core::Diagnostics& diagnostics_;
  Table table_;
  TableLayout layout_;
  std::string fingerprint_;
  std::uint64_t version_ = 0;
  std::size_t dropped_columns_ = 0;
  bool is_current_ = false;
  std::vector<std::string> primary_key_;
  std::map<std::string, std::vector<pg::Rows>> prefetched_;  ///< the answers to definition_queries(), by table
  std::set<std::string> known_types_;                        ///< without their modifiers
};

}  // namespace flexi::connectors::postgres
