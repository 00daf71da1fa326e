// SPDX-License-Identifier: Apache-2.0
#pragma once

// For a table without ids or an upsert key, the position of each writer is a row of `flexiconnect_cursors` in the
// table's schema.
//
// Invariant: the row is updated in the transaction that inserts the records, and never passes a rejected record whose
// outcome is not committed. Format: writer (Delivery::writer), last_offset, and accepted_until in Unix microseconds.
// Recovery: load() takes the row's lock, so it waits for a transaction whose outcome was unknown.

#include <span>
#include <string>

#include "connectors/postgres/table.hpp"
#include "core/destination.hpp"
#include "tables/writer_cursor.hpp"

namespace flexi::connectors::postgres {

/// Creates `flexiconnect_cursors` if necessary. @return its name for SQL
core::Result<std::string> ensure_cursor_table(Table& table);
/// A missing privilege is explained.
core::Result<pg::Rows> ask_about_cursors(Table& table, const std::string& sql, const std::vector<pg::Value>& values);
/// Writes a row in a transaction that is rolled back. @return permission_denied with the remedy; other errors are left
/// to the delivery
core::Result<void> check_cursor_privileges(Table& table, const TableAddress& address);

class CursorRow {
 public:
  /// Creates the table and the row if necessary.
  static core::Result<CursorRow> load(Table& table, std::string_view writer);

  const std::string& writer() const { return writer_; }
  const std::string& table() const { return table_; }
  /// As of load().
  bool has_advanced() const { return loaded_.last_offset >= 0; }
  bool covers(const core::Outgoing& outgoing) const { return loaded_.covers(outgoing); }
  /// The rows of its table whose names start with the prefix.
  core::Result<tables::WriterCursors> load_rows(Table& table, const std::string& prefix) const;
  /// Within the transaction of these records.
  core::Result<void> advance(Table& table, std::span<const core::Outgoing> records) const;

 private:
  std::string writer_, table_;
  tables::WriterCursor loaded_;
};

}  // namespace flexi::connectors::postgres
