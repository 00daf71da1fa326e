// SPDX-License-Identifier: Apache-2.0
#pragma once

// The journal's tables. Format 1 is in schema.cpp.
//
// A batch is one row (see encoding.hpp). Times are microseconds since 1970. A transaction of the journal is part of one
// SQLite transaction, so there is nothing to recover after a crash.

#include <span>
#include <string>
#include <vector>

#include "core/journal.hpp"
#include "core/timestamp.hpp"
#include "drivers/sqlite/database.hpp"
#include "stores/journal/encoding.hpp"

namespace flexi::stores::journal {

using drivers::sqlite::Connection;
using drivers::sqlite::Statement;

std::span<const drivers::sqlite::Migration> migrations();
core::Result<bool> has_table(Connection& connection, std::string_view name);

struct Blob {
  std::string_view bytes;
};

inline void bind_value(Statement& statement, int index, std::integral auto number) {
  statement.bind(index, static_cast<std::int64_t>(number));
}
inline void bind_value(Statement& statement, int index, std::string_view text) { statement.bind(index, text); }
inline void bind_value(Statement& statement, int index, Blob blob) { statement.bind_blob(index, blob.bytes); }
inline void bind_value(Statement& statement, int index, core::Timestamp time) {
  statement.bind(index, core::to_unix_micros(time));
}

/// A statement with its parameters, which are not copied.
Statement query(Connection& connection, std::string_view sql, const auto&... values) {
  auto statement = connection.use(sql);
  [[maybe_unused]] int index = 0;
  (bind_value(statement, ++index, values), ...);
  return statement;
}

/// All rows, each converted by `read`.
template <class Read>
auto collect(Statement statement, Read read) -> core::Result<std::vector<decltype(read(statement))>> {
  std::vector<decltype(read(statement))> rows;
  for (;;) {
    FLEXI_TRY(const bool found, statement.step());
    if (!found) return rows;
    rows.push_back(read(statement));
  }
}

inline core::Offset offset_at(const Statement& row, int column) {
  return static_cast<core::Offset>(row.integer(column));
}
inline core::Timestamp time_at(const Statement& row, int column) { return core::from_unix_micros(row.integer(column)); }

// Each reads the columns of its table, in their order.
core::BatchRow read_batch_row(const Statement& row);
core::Result<core::BatchRow> read_whole_batch(const Statement& row);
core::HeldRow read_held(const Statement& row);
core::SpanRow read_span(const Statement& row);
core::DeliveryRow read_delivery(const Statement& row);
core::SeenRow read_seen(const Statement& row);
core::AttemptRow read_attempt(const Statement& row);

/// Must run inside a transaction.
core::Result<void> write(Connection& connection, const core::Transaction& transaction,
                         const std::vector<std::string>& compressed);
core::Result<core::Journal::Snapshot> load_snapshot(Connection& connection);
core::Result<std::optional<core::Journal::FormerSource>>
read_former_source(Connection& connection, std::string_view action, std::string_view display);

}  // namespace flexi::stores::journal
